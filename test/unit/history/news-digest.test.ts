/** Tests what the list of what is new leaves out, and what it folds on a quiet day. */

import { expect, it } from 'vitest';
import type { OperatorAction } from '../../../src/history/incident/operator-actions.ts';
import { topNews } from '../../../src/history/what-is-new.ts';
import type { NewLine } from '../../../src/model/log.ts';
import type { Change } from '../../../src/model/node-changes.ts';
import { newsOf } from '../../../src/state/news.ts';
import type { AppState } from '../../../src/state/state.ts';
import { NOW_MS, type Situation, sampleStore } from '../../helpers/sample-cluster.ts';

const ago = (minutes: number): number => NOW_MS - minutes * 60_000;

const line = (text: string, atMs: number, fields: Partial<NewLine> = {}): NewLine => ({
  ...{ unit: 'novanet.service', priority: 3, count: 1, text, atMs },
  ...fields,
});

type Reports = Partial<Pick<AppState, 'earlierActions' | 'pastIncidents'>> & {
  readonly newLines: readonly NewLine[];
  readonly changes?: readonly Change[];
};

const newsWith = ({ newLines, changes = [], ...data }: Reports, situation: Situation = 'healthy') => {
  const store = sampleStore(situation);
  const observations = [
    { kind: 'logErrors', node: 'node01', response: { errors: [], newLines } },
    { kind: 'changes', node: 'node01', response: { atMs: NOW_MS, hasJournal: true, changes } },
  ] as const;
  store.dispatch({ kind: 'observed', observations, nowMs: NOW_MS });
  store.dispatch({ kind: 'loaded', data });
  return topNews(newsOf(store.getState()), Infinity).map(({ source, text }) => `${source} ${text}`.trim());
};

const REBOOT: readonly Change[] = [
  { kind: 'shutdown', atMs: ago(30) },
  { kind: 'boot', atMs: ago(29) },
];
const INCIDENT = {
  fromMs: ago(30),
  toMs: ago(28),
  worstUntilMs: ago(28),
  verdict: 'down',
  sentence: 'NovaNET is down.',
} as const;
const ERRORS = [line('cannot reach the peer', ago(29.5)), line('the disk has failed', ago(10))];

it('a boot is one line, and an error at another time keeps its own', () => {
  expect(newsWith({ newLines: ERRORS, changes: REBOOT })).toEqual(['booted', 'novanet the disk has failed']);
});

it('a closed incident is one line', () => {
  expect(newsWith({ newLines: ERRORS, pastIncidents: [INCIDENT] })).toEqual([
    'incident 2 min: NovaNET is down.',
    'novanet the disk has failed',
  ]);
});

it.each([
  ['done', ['ops reboot node01: done; 2 min of faults; back in 80 s']],
  ['failed', ['ops reboot node01: failed; back in 80 s', 'incident 2 min: NovaNET is down.']],
])(
  'an action that is %s has the boots and lines of its time, and only an expected incident',
  (outcome, expected) => {
    const action: OperatorAction = {
      ...{
        id: '1',
        atMs: ago(31),
        operator: 'ops',
        description: 'reboot node01',
        verb: 'reboot',
        targets: ['node01'],
      },
      end: { atMs: ago(27), outcome, detail: 'back in 80 s' },
    };
    const reports = {
      newLines: ERRORS.slice(0, 1),
      changes: REBOOT,
      pastIncidents: [INCIDENT],
      earlierActions: [action],
    };
    expect(newsWith(reports)).toEqual(expected);
  },
);

it.each([
  ['novanet@node02', []],
  ['node01', ['novanet the disk has failed']],
])('an action on %s hides only the errors of the services that it concerns', (target, errors) => {
  const action: OperatorAction = {
    ...{ id: '1', atMs: ago(11), operator: 'ops', description: 'act', verb: 'act', targets: [target] },
    end: { atMs: ago(9), outcome: 'done', detail: '' },
  };
  expect(newsWith({ newLines: ERRORS.slice(1), earlierActions: [action] })).toEqual([
    'ops act: done',
    ...errors,
  ]);
});

it('a burst of ordinary lines is one line, a job of cron is none, and a lost heartbeat stays', () => {
  const newLines = [
    ...['docker', 'adm'].map((group) =>
      line(`add ops to ${group}`, ago(20), { unit: '(usermod)', priority: 6 }),
    ),
    line('(root) CMD (run-parts /etc/cron.hourly)', ago(15), { unit: 'cron.service', priority: 6 }),
    line('closing because: server idle timeout', ago(12), { priority: 6 }),
    line('heartbeat lost', ago(10), { priority: 6 }),
  ];
  expect(newsWith({ newLines })).toEqual([
    expect.stringMatching(/^usermod add ops to \w+ \(\+1 line\)$/u),
    'novanet heartbeat lost',
  ]);
});

it('an error that began in a boot and goes on is not folded', () => {
  const newLines = [line('cannot reach the peer', ago(29), { isRepeating: true })];
  expect(newsWith({ newLines, changes: REBOOT })).toContain('novanet cannot reach the peer');
});

it.each(['healthy', 'quorum-lost'] as const)('logins and routine work are not new: %s', (situation) => {
  const routine = ['100 changes in 300 seconds. Saving...', 'DB saved on disk', 'checkpoint starting: time'];
  const newLines = [
    ...routine.map((text) => line(text, ago(0.2), { unit: 'cache.service', priority: 6 })),
    line('session closed for user ops', ago(0.2), { unit: '(runuser)', priority: 6 }),
    line('Transport endpoint is not connected', ago(0.2), { unit: '(systemd-stdio-bridge)' }),
    line('Executable /sbin/modprobe missing', ago(0.1), { unit: '((modprobe))' }),
  ];
  const before = newsWith({ newLines: [] }, situation);
  expect(newsWith({ newLines }, situation).filter((text) => !before.includes(text))).toEqual([
    'systemd Executable /sbin/modprobe missing',
  ]);
});

it('one error is listed once, whichever request or log has it', () => {
  const error =
    'connect() to unix:/run/php/php-fpm.sock failed (2: No such file or directory) while connecting to upstream, client: <address>';
  const newLines = ['GET /cart', 'POST /pay/now'].map((request) =>
    line(`${error}, request: "${request}"`, ago(0.1)),
  );
  expect(newsWith({ newLines }, 'quorum-lost').filter((text) => text.includes('connect()'))).toHaveLength(1);
});
