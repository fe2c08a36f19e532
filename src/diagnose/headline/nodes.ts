/** Headlines about nodes where no service has failed: a node that cannot be read, and failed units beside the services. */

import type { Headline, JudgedCluster } from '../../model/cluster.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import { listNames, onNodes } from '../../model/text/name-lists.ts';
import { lagText } from '../facts/own-lag.ts';
import { sshWords } from './our-side.ts';
import { worded } from './ranking.ts';

/** Nothing is known of these nodes, because ssh fails and no check tells more. Undefined if there is none. */
export const unreadNodes = ({ nodes }: JudgedCluster): Headline | undefined => {
  const unread = [...nodes.values()].flatMap(({ name, verdict, link }) => {
    const failure = verdict === 'unknown' ? sshFailureOf(link) : undefined;
    return failure === undefined ? [] : [{ name, failure }];
  });
  // A refused login says more than a silence, and the operator can mend it from here.
  const told = unread.find(({ failure }) => failure.kind !== 'timeout') ?? unread[0];
  if (told === undefined) return undefined;
  const names = unread.map(({ name }) => name);
  const what =
    names.length === nodes.size && nodes.size > 1
      ? 'No node can be read over ssh'
      : `${onNodes(names, nodes.size)} cannot be read over ssh`;
  return {
    verdict: 'unknown',
    ...worded([`${what}: ${sshWords(told.failure)}.`, `${what}.`]),
    cause: `ssh to ${told.name} · ${told.failure.detail}`,
    remedy: told.failure.remedy,
  };
};

/** The sshd of these nodes has stopped or hangs, while that of others works. Undefined if there is none. */
export const withoutSshd = ({ nodes, options }: JudgedCluster): Headline | undefined => {
  // A busy console runs out of time by itself.
  const isBusy = lagText(options.lag, nodes.size) !== undefined;
  const all = [...nodes.values()];
  const names = all.flatMap(({ name, link }) => {
    const { kind, atJump, isHostUp } = sshFailureOf(link) ?? {};
    return !atJump && (kind === 'refused' || isHostUp || (kind === 'timeout' && !isBusy)) ? [name] : [];
  });
  if (names.length === 0 || !all.some(({ link }) => link.state === 'up')) return undefined;
  return {
    verdict: 'degraded',
    sentence: `The services answer, but ssh does not on ${onNodes(names, nodes.size)}.`,
    users: 'Units and disks cannot be seen there, and no action can run.',
  };
};

/** A warning of failed units that no failing service stands for. Undefined if there is none. */
export const failedUnits = ({ nodes }: JudgedCluster): Headline | undefined => {
  const all = [...nodes.values()];
  const named = all.filter(({ failedUnits: here = [] }) => here.length > 0);
  const units = [...new Set(named.flatMap(({ failedUnits: here = [] }) => here))];
  const places = named.length > 0 ? named : all.filter(({ failedUnits: here }) => here !== undefined);
  if (places.length === 0) return undefined;
  const where = onNodes(
    places.map(({ name }) => name),
    nodes.size,
  );
  if (units.length === 0)
    return { verdict: 'unknown', sentence: `systemd reports a failed unit on ${where}. Asking which …` };
  const names = units.map((unit) => unit.replace(/\.service$/u, ''));
  const sentence =
    names.length === 1
      ? `${names[0]} has failed on ${where}.`
      : `${names.length} units have failed on ${where}: ${listNames(names)}.`;
  return { verdict: 'degraded', sentence };
};
