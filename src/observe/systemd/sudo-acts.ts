/** Reads from a node's journal which commands were run with sudo. */
import { type NodeTime, parseSudoActs, SUDO_FIELDS, type SudoAct } from '../../diagnose/logs/sudo-acts.ts';
import { type JournalLink, type JournalQuery, queryJournal } from './journal-query.ts';

export type SudoActsAsk = Pick<JournalQuery, 'sudo' | 'signal'> & {
  readonly time: NodeTime | undefined;
  /** Ten minutes if it is absent. */
  readonly withinMs?: number;
};

const WITHIN_MS = 600_000;

/** Newest first; empty where the node is not connected or its journal cannot be read. Never rejects. */
export const askSudoActs = async (
  link: JournalLink,
  { time, withinMs = WITHIN_MS, ...ask }: SudoActsAsk,
): Promise<readonly SudoAct[]> => {
  const since = `-${Math.ceil(withinMs / 1000)}s`;
  const matches = ['SYSLOG_IDENTIFIER=sudo'];
  const stdout = await queryJournal(link, { since, fields: SUDO_FIELDS, matches, ...ask });
  return stdout === undefined ? [] : parseSudoActs(stdout, link.node, time);
};
