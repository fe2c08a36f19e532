/** Finds replacements for names, the same one for the same name, so that a copy is judged as the original was. Pure. */

import { isIP } from 'node:net';
import { constants } from 'node:os';
import { gistOf } from '../../../diagnose/logs/known-errors.ts';
import { partsOf } from '../../../model/resource-ref.ts';
import type { Told } from '../../../model/schema.ts';
import { isUserUnit, systemdName, userUnit } from '../../../model/topology/service-units.ts';
import { raftRole } from '../../../model/votes.ts';
import type { Replace } from './scrub.ts';

export type Names = {
  readonly replace: Replace;
  /** How many names of each kind were replaced: "node" → 3. */
  readonly replaced: () => ReadonlyMap<string, number>;
};

export type NamesOptions = {
  /** Names and words that tell nothing, because every cluster may have them. */
  readonly isPublic: (text: string) => boolean;
  /** All nodes. Their order by name stays, because some texts are sorted. */
  readonly nodes: readonly string[];
  /** Services and capabilities with their titles and units, so that all of these get the same replacement. */
  readonly called: readonly {
    readonly name: string;
    readonly as: string;
    readonly also: readonly string[];
  }[];
  /** The fields of health answers that are judged; the others are left out. */
  readonly isJudged: (field: string) => boolean;
  /** When each file begins and ends, ms, oldest first. */
  readonly recorded: readonly { readonly fromMs: number; readonly toMs: number }[];
};

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/**
 * A time that is as far from the beginning of the recording as the screen says: in days, or in hours within two days. Its
 * minutes and seconds are lost.
 */
const roughly = (atMs: number, beganMs: number): number => {
  const awayMs = Math.abs(atMs - beganMs);
  const unitMs = awayMs < 2 * DAY_MS ? HOUR_MS : DAY_MS;
  return beganMs + Math.sign(atMs - beganMs) * (Math.floor(awayMs / unitMs) + 0.5) * unitMs;
};

const LETTERS = 'abcdefghijklmnopqrstuvwxyz';

/** a, b … z, aa, ab … */
const lettersFor = (index: number): string =>
  `${index < LETTERS.length ? '' : lettersFor(Math.floor(index / LETTERS.length) - 1)}${LETTERS[index % LETTERS.length]}`;

/** Of the same length for all of them, so that they are sorted like their numbers. */
const sortedLetters = (index: number, count: number): string => {
  const digits = Math.max(1, Math.ceil(Math.log(count) / Math.log(LETTERS.length)));
  return Array.from(
    { length: digits },
    (_, place) => LETTERS[Math.floor(index / LETTERS.length ** (digits - 1 - place)) % LETTERS.length],
  ).join('');
};

/** Set aside for documentation (RFC 5737, RFC 3849), so that they are nobody's. */
const NETWORKS = ['192.0.2', '198.51.100', '203.0.113'];
const HOSTS = 254;
const addressFor = (index: number, isV4: boolean): string => {
  const network = NETWORKS[Math.floor(index / HOSTS)];
  return isV4 && network !== undefined
    ? `${network}.${(index % HOSTS) + 1}`
    : `2001:db8::${(index + 1).toString(16)}`;
};

/** Every host has them. `{address}` stands for the address of the node. */
const OWN_HOSTS = new Set(['', 'localhost', '127.0.0.1', '::1', '0.0.0.0', '::', '{address}']);
/** Such a value is compared as it is, and reported beside the name of its field. */
const NUMBER = /^(?:true|false|[\d.+-]*)$/u;
const UNIT =
  /^(?<base>[^@]*)(?<instance>@.*)?(?<type>\.(?:service|target|socket|mount|automount|timer|path|slice|scope|swap|device))$/u;
const CONDITION = /^(?<kind>(?:Condition|Assert)[A-Za-z]+=)(?<flags>[|!]*)(?<value>.*)/su;
const ERROR_CODES = new Set([...Object.keys(constants.errno), 'ENOTFOUND', 'EHOSTDOWN']);
const DATE = /^[A-Z][a-z]{2} \d{4}-\d\d-\d\d \d\d:\d\d:\d\d/u;

export const createNames = (options: NamesOptions): Names => {
  const { isPublic, nodes, called, isJudged, recorded } = options;
  const beganMs = recorded[0]?.fromMs ?? 0;
  const given = new Map<string, string>();
  const counts = new Map<string, number>();
  const counted = (kind: string): number => {
    const count = counts.get(kind) ?? 0;
    counts.set(kind, count + 1);
    return count;
  };
  /** `make` is called once for each text. */
  const once = (text: string, make: () => string): string => {
    const known = given.get(text) ?? make();
    given.set(text, known);
    return known;
  };
  const always = (text: string, kind: string): string =>
    text === '' ? '' : once(text, () => `${kind}-${lettersFor(counted(kind))}`);
  const named = (text: string, kind: string): string => (isPublic(text) ? text : always(text, kind));

  const replacements = called.map(({ name, as }) => named(name, as));
  for (const [place, { also }] of called.entries()) {
    const replacement = replacements[place] ?? '';
    for (const text of also) if (!isPublic(text) && !given.has(text)) given.set(text, replacement);
  }

  const sorted = [...new Set(nodes)].toSorted();
  const nodeNames = new Map(
    sorted.map((name, index) => [name, `node-${sortedLetters(index, sorted.length)}`]),
  );
  for (const _ of sorted) counted('node');
  const node = (text: string): string => nodeNames.get(text) ?? always(text, 'node');

  const host = (text: string): string => {
    const at = text.lastIndexOf('@');
    if (at >= 0) return `${always(text.slice(0, at), 'person')}@${host(text.slice(at + 1))}`;
    if (OWN_HOSTS.has(text)) return text;
    const known = nodeNames.get(text);
    if (known !== undefined) return known;
    const version = isIP(text.replace(/%.*/su, ''));
    if (version !== 0) return once(text, () => addressFor(counted('address'), version === 4));
    // Label by label, because a certificate may be for all names of a domain.
    return text
      .toLowerCase()
      .split('.')
      .map((label) => (label === '*' ? label : (nodeNames.get(label) ?? always(label, 'domain'))))
      .join('.');
  };
  const path = (text: string): string =>
    text
      .split('/')
      .map((part) => named(part, 'path'))
      .join('/');
  const unit = (text: string): string => {
    if (isUserUnit(text)) return userUnit(unit(systemdName(text)));
    if (isPublic(text)) return text;
    const { base = text, instance = '', type = '' } = UNIT.exec(text)?.groups ?? {};
    const of = instance.slice(1);
    const what = instance === '' ? '' : `@${/^(?:\d*|\*)$/u.test(of) ? of : named(of, 'instance')}`;
    return `${named(base, type === '.service' ? 'service' : 'unit')}${what}${type}`;
  };
  const value = (text: string): string => {
    if (isIP(text) !== 0) return host(text);
    if (NUMBER.test(text) || raftRole(text) !== undefined) return text;
    return nodeNames.get(text) ?? named(text, 'value');
  };
  const word = (text: string): string => {
    if (nodeNames.has(text)) return node(text);
    if (text.startsWith('/')) return path(text);
    return UNIT.test(text) ? unit(text) : named(text, 'word');
  };
  const instance = (text: string): string => {
    const { name, node: on } = partsOf(text);
    return `${named(name, 'service')}@${node(on)}`;
  };
  const check = (text: string): string => {
    const at = text.lastIndexOf('#');
    return `${instance(text.slice(0, at))}#${named(text.slice(at + 1), 'check')}`;
  };
  const condition = (text: string): string | undefined => {
    const { kind, flags = '', value: of = '' } = CONDITION.exec(text)?.groups ?? {};
    return kind && `${kind}${flags}${of.startsWith('/') ? path(of) : named(of, 'value')}`;
  };
  /** Two that differ still do: what fails in the same way is counted together. */
  const detail = (text: string): string => {
    if (text === '') return '';
    const code =
      /^[1-5]\d\d(?![\w.])/u.exec(text)?.[0] ??
      text.match(/\bE[A-Z]{4,}\b/gu)?.find((one) => ERROR_CODES.has(one));
    return `${code === undefined ? '' : `${code} `}${always(text, 'text')}`;
  };

  const replace = (text: string, { means, as = means }: Told): string | undefined => {
    switch (means) {
      case 'node':
        return node(text);
      case 'host':
        return host(text);
      case 'cluster':
        return 'cluster';
      case 'name':
        return named(text, as);
      case 'person':
      case 'tag':
      case 'id':
        return always(text, as);
      case 'field':
        return isJudged(text) ? named(text, as) : undefined;
      case 'value':
        return value(text);
      case 'unit':
        return unit(text);
      case 'path':
        return path(text);
      case 'command':
        return text.split(' ').map(word).join(' ');
      case 'condition':
        return condition(text);
      case 'subject':
        return text
          .split(', ')
          .map((part) => (part.startsWith('CN=') ? `CN=${host(part.slice(3))}` : always(part, 'text')))
          .join(', ');
      case 'version':
        return /^\d+(?:\.\d+)*/u.exec(text)?.[0];
      case 'date':
        return DATE.exec(text)?.[0];
      case 'certificate-begin':
        return `${roughly(Number(text), beganMs)}`;
      // What ends meanwhile keeps its time, because the changes tell it, too.
      case 'certificate-end':
        return recorded.some(({ fromMs, toMs }) => Number(text) >= fromMs && Number(text) <= toMs)
          ? text
          : `${roughly(Number(text), beganMs)}`;
      case 'detail':
        return detail(text);
      case 'log':
        return gistOf(text);
      case 'instance':
        return instance(text);
      case 'check':
        return check(text);
      case 'private':
        return undefined;
      default:
        return means satisfies never;
    }
  };
  return { replace, replaced: () => counts };
};
