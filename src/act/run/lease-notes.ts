/**
 * Defines the notes by which a console informs those of other accounts and hosts that it interrupts or drains a service:
 * the shell commands that write, list and remove them on a node, and the parser of the list. A note is a symbolic link
 * whose target is the text. Such a link is created atomically, is read without opening a file, and can be changed only
 * by its owner. Pure.
 */

import type { Action, Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { isVerb } from '../../model/actions/verbs.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { Topology } from '../../model/topology.ts';
import { recordedPlan, type Writer } from '../audit/records.ts';

/** This directory is in memory, writable for every account and emptied at boot. systemd creates it on every host. */
const DIRECTORY = '/dev/shm';
const PREFIX = 'plasmatop-';
/** How long a note is valid after its last renewal, by the node's clock. */
export const LEASE_MS = 60_000;
/** Limit against a flood of notes; no real number of concurrent actions comes near it. */
const MAX_NOTES = 100;
const MAX_CHARS = 100;
/** How long a command waits for the lock while another console writes, in seconds. */
const LOCK_WAIT_SECONDS = '2';

export type LeaseNote = {
  /** File name of the note; identifies its author by host and process. */
  readonly name: string;
  readonly ageMs: number;
  readonly action: Action;
};

/**
 * Prefix of the file names of all notes of one process. It includes the process's start time, because containers may
 * share a host name and each have a process 1.
 */
export const notePrefix = ({ host, pid, start = '' }: Writer): string =>
  `${PREFIX}${host.replace(/[^A-Za-z0-9.-]/gu, '-').slice(0, 64)}-${pid}-${start}-`;

const pathOf = (name: string): string => `${DIRECTORY}/${name}`;

export type NoteContent = {
  readonly name: string;
  readonly id: string;
  readonly plan: Plan;
  readonly user: string;
  readonly host: string;
};

/** Encodes a note as a URL query. `ageMs` is the time since the action began. */
const noteText = ({ id, plan, user, host }: NoteContent, ageMs: number): string => {
  const fields = new URLSearchParams({
    verb: plan.verb,
    target: targetName(plan.target),
    node: plan.target.node,
    user,
    host,
    for: String(Math.round(ageMs / 1000)),
    id,
  });
  for (const unit of [...plan.units, ...plan.propagatesTo]) fields.append('unit', unit);
  for (const { name } of plan.drains ?? []) fields.append('drain', name);
  return fields.toString();
};

/** Returns the command that creates or renews the note. */
export const writeCommand = (content: NoteContent, ageMs: number): readonly string[] => [
  'ln',
  '-sfT',
  '--',
  noteText(content, ageMs),
  pathOf(content.name),
];

const FIND_NOTES = [
  'find',
  DIRECTORY,
  '-maxdepth',
  '1',
  '-type',
  'l',
  '-name',
  `${PREFIX}*`,
  '-printf',
  '%T@ %f %l\\n',
];

/** Returns the command that prints the node's time and all notes. A `write` command runs first, under the same lock. */
export const listCommand = (write?: readonly string[]): readonly string[] => {
  const steps = [...(write === undefined ? [] : [write]), ['date', '+%s'], FIND_NOTES];
  return ['flock', '-w', LOCK_WAIT_SECONDS, DIRECTORY, 'sh', '-c', steps.map(remoteCommand).join(' && ')];
};

export const removeCommand = (name: string): readonly string[] => ['rm', '-f', '--', pathOf(name)];

/** Whether the note has not expired. A negative age, after the node's clock was set back, expires in the same way. */
export const isInForce = ({ ageMs }: Pick<LeaseNote, 'ageMs'>): boolean => Math.abs(ageMs) <= LEASE_MS;

const NOTE_LINE = /^(\d{1,12})(?:\.\d+)? (plasmatop-[A-Za-z0-9.-]{1,100}) (.*)$/u;

/** Decodes the text of a note; undefined if a required field is missing. */
const actionOf = (
  name: string,
  text: string,
  topology: Topology,
  thisHost: string,
  nowMs: number,
): Action | undefined => {
  const fields = new URLSearchParams(text);
  const field = (key: string): string => sanitiseLine(fields.get(key) ?? '', MAX_CHARS);
  const verb = field('verb');
  const node = field('node');
  const user = field('user');
  const host = field('host');
  const durationS = Number(field('for'));
  const list = (key: string, maxChars: number): readonly string[] =>
    fields
      .getAll(key)
      .slice(0, MAX_NOTES)
      .map((value) => sanitiseLine(value, maxChars));
  const units = list('unit', MAX_CHARS);
  if (!isVerb(verb) || node === '' || user === '' || units.length === 0 || !(durationS >= 0))
    return undefined;
  const recorded = {
    target: field('target'),
    node,
    units,
    propagatesTo: [],
    drains: list('drain', 4 * MAX_CHARS),
  };
  return {
    id: field('id') || name,
    plan: recordedPlan(recorded, verb, topology),
    from: host === thisHost ? user : `${user} on ${host}`,
    phase: 'running',
    startedAtMs: nowMs - durationS * 1000,
    message: '',
  };
};

/** Parses the output of `listCommand`. The text is untrusted, so lines that do not parse completely are ignored. */
export const readNotes = (
  stdout: string,
  topology: Topology,
  thisHost: string,
  nowMs: number,
): readonly LeaseNote[] => {
  const [nodeTimeSeconds = '', ...lines] = stdout.split('\n');
  if (!/^\d{1,12}$/u.test(nodeTimeSeconds)) return [];
  const notes: LeaseNote[] = [];
  for (const line of lines) {
    if (notes.length >= MAX_NOTES) break;
    const [, modifiedSeconds = '', name = '', text = ''] = NOTE_LINE.exec(line) ?? [];
    const ageMs = (Number(nodeTimeSeconds) - Number(modifiedSeconds)) * 1000;
    const action = name === '' ? undefined : actionOf(name, text, topology, thisHost, nowMs - ageMs);
    if (action !== undefined && isInForce({ ageMs })) notes.push({ name, ageMs, action });
  }
  return notes;
};
