/** The collector of backends, with the recorded output of journalctl for a real HAProxy. */
import { expect, test } from 'vitest';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { BlindSpotReason } from '../../../../src/observe/collect/blind-spots.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import { backendsCollector } from '../../../../src/observe/journal/balancer-backends.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { journalLines } from '../../../helpers/haproxy-journal.ts';
import { topologyOf } from '../../diagnose/shop.ts';
import { judged, seen, unit, worldOf } from '../../diagnose/world.ts';

const lines = journalLines().map((line, index) => line.replace('{', `{"__CURSOR":"${index}",`));
const indexOf = (text: string): number => lines.findIndex((line) => line.includes(text));
const outage = lines.slice(0, indexOf('web/spare is UP'));

const balancer = () => {
  const next = { lines: [] as readonly string[], exitCode: 0, stderr: '' };
  const commands = [] as string[];
  const blindness = [] as BlindSpotReason[];
  const run = async (command: readonly string[]) => {
    commands.push(command.join(' '));
    return { ok: true, ...next, stdout: `${next.lines.toReversed().join('\n')}\n` };
  };
  const state = { state: 'up' };
  const link = { run, runLine: run, state: () => state };
  const read = collectorOn(backendsCollector, link, {
    shell: shellOn(link as never, {}, (found) => blindness.push(...found)),
    topology: topologyOf('name: t\nservices: [{ name: haproxy, unit: haproxy.service }]'),
  });
  const emptyBackends = async (answer: Partial<typeof next>, run = 'a', cluster?: Cluster) => {
    Object.assign(next, { lines: [], exitCode: 0, stderr: '' }, answer);
    const units = [unit('haproxy', { invocation: run.repeat(32) })];
    const [reading] = (await read({ cluster, snapshot: { atMs: 0, units } })) ?? [];
    return reading?.backends.flatMap(({ name, usable }) => (usable === 0 ? name : []));
  };
  return { emptyBackends, commands, blindness };
};

test('the state holds while nothing is logged, and only the first query searches the whole run', async () => {
  const { emptyBackends, commands, blindness } = balancer();
  expect(await emptyBackends({ lines: outage })).toEqual(['mail', 'web']);
  expect(await emptyBackends({ exitCode: 1 })).toEqual(['mail', 'web']);
  const withOverlap = lines.slice(outage.length - 3, outage.length + 1);
  expect(await emptyBackends({ lines: withOverlap })).toEqual(['mail']);
  const spans = commands
    .filter((command) => command.includes('--grep'))
    .map((command) => Number(/--since=-(\d+)s/u.exec(command)?.[1]) > 86_400);
  expect(spans).toEqual([true, false, false]);
  expect(blindness).toEqual([]);
});

test('a restart of the unit ends the state', async () => {
  const { emptyBackends } = balancer();
  await emptyBackends({ lines: outage });
  expect(await emptyBackends({ lines: lines.slice(0, 2) }, 'b')).toEqual([]);
});

test.each([
  ['has been rotated', 0],
  ['is too large to search in time', 124],
])('a journal that %s gives what it has, and a blind spot', async (_, exitCode) => {
  const { emptyBackends, blindness } = balancer();
  expect(await emptyBackends({ lines: outage.slice(indexOf('web/spare is DOWN')), exitCode })).toEqual([
    'web',
  ]);
  expect(blindness.map(({ why }) => why)).toContain(
    'the journal was not read back to its last start or reload',
  );
});

test('a journal that can no longer be read gives a blind spot instead of the old state', async () => {
  const { emptyBackends, blindness } = balancer();
  await emptyBackends({ lines: outage });
  const stderr = 'No journal files were opened due to insufficient permissions.';
  expect(await emptyBackends({ exitCode: 1, stderr })).toBeUndefined();
  expect(blindness.map(({ why }) => why)).toContain('no permission to read the journal');
});

const REQUEST = '192.0.2.7:5000 [31/Dec/2026:10:00:00.000] web web/one 0/0/0/1/1 200 120';

test.each([
  ['only a request', [REQUEST], 0, false],
  ['the state of a server', ['Server web/spare is UP', REQUEST], 0, true],
  ['a warning', ['[WARNING]  (7) : Server web/spare is UP'], 0, true],
  ['a gap', [REQUEST], 1, true],
  ['more requests than it keeps', Array<string>(60).fill(REQUEST), 0, true],
])(
  'queries the journal again unless the feed shows that it need not: %s',
  async (_, texts, dropped, isQueried) => {
    const { emptyBackends, commands } = balancer();
    const logged = (all: readonly string[], fromMs: number) =>
      ({
        kind: 'log',
        node: 'node01',
        dropped,
        lines: all.map((text, at) => ({
          unit: 'haproxy.service',
          priority: 6,
          from: 'unit' as const,
          text,
          atMs: fromMs + at,
        })),
      }) as const;
    const world = seen(worldOf(1), [
      { kind: 'feed', node: 'node01', feed: 'journal', state: { state: 'live', sinceMs: 0 } },
      logged([REQUEST], 1),
    ]);
    await emptyBackends({ lines: outage }, 'a', judged(world));
    const before = commands.length;
    expect(await emptyBackends({ exitCode: 1 }, 'a', judged(seen(world, [logged(texts, 10)])))).toEqual([
      'mail',
      'web',
    ]);
    expect(commands.length > before).toBe(isQueried);
  },
);
