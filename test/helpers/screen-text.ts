/**
 * Holds the sentences and labels that many tests and benchmarks look for, so that rewording one of them changes only this
 * file and the test of its wording. The texts are written out here instead of imported from `src/`, so that a test still
 * fails if the program writes something else.
 *
 * A constant is the part by which a text is recognised. The whole text is built from that constant, so a test that expects
 * the constant to be absent cannot pass merely because the wording has changed.
 */

const sourceOf = (part: string | RegExp): string =>
  typeof part === 'string' ? part.replace(/[$()*+.?[\\\]^{|}]/gu, '\\$&') : `(?:${part.source})`;

/** Like `pattern`, with other flags than `u`: patternWith('su')`${LOST_QUORUM}.*node02`. */
export const patternWith =
  (flags: string) =>
  (template: TemplateStringsArray, ...parts: readonly (string | RegExp)[]): RegExp =>
    new RegExp(String.raw(template, ...parts.map(sourceOf)), flags);

/**
 * A template tag for a regular expression: pattern`${FIRST_STEP}thaw \w+`. An inserted string matches literally, and an
 * inserted regular expression loses its own flags.
 */
export const pattern = patternWith('u');

const count = (amount: number, noun: string): string => `${amount} ${noun}${amount === 1 ? '' : 's'}`;

// The headline. `title` is a service's title, such as "FlareDB", and `where` is "node02" or "all 3 nodes".

export const ARE_HEALTHY = 'are healthy';
/** Ends the headline of a healthy cluster that has only one service. */
export const IS_HEALTHY = 'is healthy';
const allHealthy = (services: number | string, where: string): string =>
  `All ${services} services on ${where} ${ARE_HEALTHY}`;
export const healthySentence = (services: number, nodes: number): string =>
  `${allHealthy(services, count(nodes, 'node'))}.`;

/** Matches the headline of a healthy cluster, even if it is wrapped. A count that is left out may have any value. */
export const healthyPattern = ({
  services,
  nodes,
}: {
  readonly services?: number;
  readonly nodes?: number;
}): RegExp => {
  const where = nodes === undefined ? '\\d+ nodes?' : count(nodes, 'node');
  return new RegExp(allHealthy(services ?? '\\d+', where).replaceAll(' ', '\\s+'), 'u');
};
export const HEALTHY = healthyPattern({});

export const LOST_QUORUM = 'lost its quorum';
/** The beginning of `lostQuorumSentence`. */
export const lostQuorum = (title: string): string => `${title} has ${LOST_QUORUM}`;
export const voteCount = (votes: number, expected: number, needed: number): string =>
  `${votes} of ${count(expected, 'vote')}, ${needed} needed`;
export const lostQuorumSentence = (title: string, votes: number, expected: number, needed: number): string =>
  `${lostQuorum(title)}: ${voteCount(votes, expected, needed)}.`;

export const DOWN_ON = 'down on';
/** The beginning of `downSentence`. The reason may be incomplete or left out. */
export const downOn = (title: string, where: string, reason?: string): string =>
  `${title} is ${DOWN_ON} ${where}${reason === undefined ? '' : `: ${reason}`}`;
export const downSentence = (title: string, where: string, reason: string): string =>
  `${downOn(title, where, reason)}.`;

/** The beginning of `degradedSentence`. The reason may be incomplete or left out. */
export const degradedOn = (title: string, where: string, reason?: string): string =>
  `${title} is degraded on ${where}${reason === undefined ? '' : `: ${reason}`}`;
export const degradedSentence = (title: string, where: string, reason: string): string =>
  `${degradedOn(title, where, reason)}.`;

export const TWO_LEADERS = 'two leaders';
export const twoLeadersSentence = (title: string, first: string, second: string): string =>
  `${title} has ${TWO_LEADERS}: ${first} and ${second}.`;

export const unreachableNode = (node: string): string => `${node} is unreachable`;

// The effect on users.

export const NO_USER_IMPACT = 'No user impact';
export const quorumAtRiskSentence = (title: string): string =>
  `${NO_USER_IMPACT} yet. One more ${title} failure loses the quorum.`;
/** The effect of losing Chainfire or FlareDB in the built-in topology. */
export const CONTROL_PLANE_FAILS = 'New VMs, API logins, metrics, new networks and new volumes fail.';
export const notAffected = (capability: string): string => `${capability} are not affected`;

// Causes, and the reasons for verdicts.

export const CAUSE_LABEL = 'cause';
/** `age` is, for example, "42 s". */
export const firstSeen = (age: string): string => `first seen ${age} ago`;
export const failedWithExit = (exitCode: number): string => `failed, exit ${exitCode}`;
export const KILLED = 'killed by SIGKILL';
export const NO_QUORUM = 'no quorum';
export const noQuorum = (votes: number, expected: number): string => `${NO_QUORUM}: ${votes} of ${expected}`;
export const twoLeaders = (...nodes: readonly string[]): string => `${TWO_LEADERS}: ${nodes.join(', ')}`;

// The next steps.

export const NEXT_LABEL = 'next';
/** Matches the header up to the text of the first step. */
export const FIRST_STEP = pattern`${NEXT_LABEL} {2,}`;
export const READ_LOG = 'read the log of';
/** `instances` is "etcd on node02" or "etcd on node02, node03". */
export const readLogStep = (instances: string): string => `${READ_LOG} ${instances}`;
export const restartStep = (service: string, node: string): string => `restart ${service} on ${node}`;

// Confirmations and outcomes.

/** The title of a confirmation, without its question mark. `where` is "node02" or "3 nodes". */
export const restartTitle = (service: string, where: string): string => `Restart ${service} on ${where}`;
/** The footer shows this text as soon as a confirmation accepts the key for yes. */
export const READY_FOR_YES = 'Ctrl-Y yes';
/** Begins the outcome of a successful restart, and is followed by its duration. */
export const RECOVERED_IN = 'recovered in';
