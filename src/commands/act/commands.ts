/** The commands that change the cluster: one for each verb. */
import type { Verb } from '../../model/action.ts';
import type { Command, Row } from '../command-line/command.ts';
import { acting } from '../command-line/flags.ts';

const ACTION_EXITS: readonly Row[] = [
  ['0', 'done and healthy; with --dry-run: it could run'],
  ['1', 'it ran but failed, or is not healthy; or not all targets are done'],
  ['2', 'refused; nothing was sent'],
  ['3', 'result unknown: the connection was lost, or watching ended early'],
  ['64', 'wrong usage'],
  ['77', 'read-only or not confirmed; nothing was sent'],
  ['78', 'wrong configuration'],
  ['130, 143', 'a signal ended the watching; the action itself continues'],
];

const act = <V extends Verb>(verb: V, help: string, examples: Command['examples']) => ({
  usage: `plasmatop ${verb} ${verb === 'bring-up' ? 'NODE' : 'TARGET'}…`,
  help,
  flags: acting,
  words: Number.POSITIVE_INFINITY,
  offers: 'targets' as const,
  examples,
  exits: ACTION_EXITS,
});

export const actions = {
  restart: act('restart', 'restart a service or node and watch it recover', [
    ['plasmatop restart chainfire@node02 --dry-run', 'show what would run, and its effects'],
    ['plasmatop restart chainfire --rolling --reason "new certificate"', 'one node after the other'],
    [
      `plasmatop restart iam@node02 -y --json | jq -r 'select(.kind == "end").words'`,
      'from a script: no questions, prints the result',
    ],
  ]),
  start: act('start', 'start a service or node and watch it', [
    ['plasmatop start iam@node02', 'one service on one node'],
    ['plasmatop start node02 --yes --timeout 5m', 'all services of a node; watch for up to five minutes'],
  ]),
  stop: act('stop', 'stop a service or node; it stays stopped', [
    ['plasmatop stop fiberlb@node02 --dry-run', 'show what would stop with it'],
    ['plasmatop stop chainfire@node02 --confirm chainfire', 'a stop that costs a vote, without a question'],
  ]),
  'reset-failed': act('reset-failed', 'clear the failed state of a service or step', [
    ['plasmatop reset-failed flaredb-cluster-join@node03', 'one first-boot step'],
    ['plasmatop reset-failed node03 --yes', 'everything that has failed on a node'],
  ]),
  rerun: act('rerun', 'run a failed first-boot step or service again', [
    ['plasmatop rerun flaredb-cluster-join@node03', 'shows both commands and asks'],
    ['plasmatop rerun flaredb-cluster-join@node03 --yes --timeout 5m', 'from a script'],
  ]),
  'bring-up': act('bring-up', 'start all services that should run on a node', [
    ['plasmatop bring-up node02 --dry-run', 'show which units would start'],
    ['plasmatop bring-up node02 --yes', 'start them and watch until they are up'],
  ]),
  cancel: act('cancel', 'cancel the systemd job of a service or step that waits or runs', [
    ['plasmatop cancel cluster-health-check@node02 --dry-run', 'show the job, and what waits behind it'],
    ['plasmatop cancel cluster-health-check@node02 --yes', 'without a question'],
  ]),
} as const satisfies Record<Verb, Command>;
