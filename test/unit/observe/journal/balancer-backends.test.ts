/** The collector of backends, with the recorded output of journalctl for a real HAProxy. */
import { expect, test } from 'vitest';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { BlindSpotReason } from '../../../../src/observe/collect/blind-spots.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import { backendsCollector } from '../../../../src/observe/journal/balancer-backends.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { journalLines } from '../../../helpers/haproxy-journal.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import { evaluateWorld, makeUnit, withObservations, worldWithNodes } from '../../diagnose/world.ts';

const lines = journalLines().map((line, index) => line.replace('{', `{"__CURSOR":"${index}",`));
const indexOf = (text: string): number => lines.findIndex((line) => line.includes(text));
const outageLines = lines.slice(0, indexOf('web/spare is UP'));

/**
 * A fake HAProxy node. `emptyBackends` runs the collector on a journalctl result, and lists the backends without a
 * server.
 */
const fakeBalancer = () => {
  const nextResult = { lines: [] as readonly string[], exitCode: 0, stderr: '' };
  const commands = [] as string[];
  const blindSpots = [] as BlindSpotReason[];
  const run = async (command: readonly string[]) => {
    commands.push(command.join(' '));
    return { ok: true, ...nextResult, stdout: `${nextResult.lines.toReversed().join('\n')}\n` };
  };
  const state = { state: 'up' };
  const connection = { run, runLine: run, state: () => state };
  const read = collectorOn(backendsCollector, connection, {
    shell: shellOn(connection as never, {}, (found) => blindSpots.push(...found)),
    topology: topologyFromYaml('name: t\nservices: [{ name: haproxy, unit: haproxy.service }]'),
  });
  const emptyBackends = async (result: Partial<typeof nextResult>, invocation = 'a', cluster?: Cluster) => {
    Object.assign(nextResult, { lines: [], exitCode: 0, stderr: '' }, result);
    const units = [makeUnit('haproxy', { invocation: invocation.repeat(32) })];
    const [reading] = (await read({ cluster, snapshot: { atMs: 0, units } })) ?? [];
    return reading?.backends.flatMap(({ name, usable }) => (usable === 0 ? name : []));
  };
  return { emptyBackends, commands, blindSpots };
};

test('keeps the backend state while nothing is logged, and searches the whole journal only once', async () => {
  const { emptyBackends, commands, blindSpots } = fakeBalancer();
  expect(await emptyBackends({ lines: outageLines })).toEqual(['mail', 'web']);
  expect(await emptyBackends({ exitCode: 1 })).toEqual(['mail', 'web']);
  const withOverlap = lines.slice(outageLines.length - 3, outageLines.length + 1);
  expect(await emptyBackends({ lines: withOverlap })).toEqual(['mail']);
  const isFullSearch = commands
    .filter((command) => command.includes('--grep'))
    .map((command) => Number(/--since=-(\d+)s/u.exec(command)?.[1]) > 86_400);
  expect(isFullSearch).toEqual([true, false, false]);
  expect(blindSpots).toEqual([]);
});

test('resets the backend state when HAProxy restarts', async () => {
  const { emptyBackends } = fakeBalancer();
  await emptyBackends({ lines: outageLines });
  expect(await emptyBackends({ lines: lines.slice(0, 2) }, 'b')).toEqual([]);
});

test.each([
  ['has been rotated', 0],
  ['is too large to search in time', 124],
])(
  'reports the known backend outages, and warns of incomplete data, if the journal %s',
  async (_, exitCode) => {
    const { emptyBackends, blindSpots } = fakeBalancer();
    expect(await emptyBackends({ lines: outageLines.slice(indexOf('web/spare is DOWN')), exitCode })).toEqual(
      ['web'],
    );
    expect(blindSpots.map(({ why }) => why)).toContain(
      'the journal was not read back to its last start or reload',
    );
  },
);

test('a journal that can no longer be read gives a blind spot instead of the old state', async () => {
  const { emptyBackends, blindSpots } = fakeBalancer();
  await emptyBackends({ lines: outageLines });
  const stderr = 'No journal files were opened due to insufficient permissions.';
  expect(await emptyBackends({ exitCode: 1, stderr })).toBeUndefined();
  expect(blindSpots.map(({ why }) => why)).toContain('no permission to read the journal');
});

const REQUEST = '192.0.2.7:5000 [31/Dec/2026:10:00:00.000] web web/one 0/0/0/1/1 200 120';

test.each([
  ['only a request', [REQUEST], 0, false],
  ['the state of a server', ['Server web/spare is UP', REQUEST], 0, true],
  ['a warning', ['[WARNING]  (7) : Server web/spare is UP'], 0, true],
  ['a gap', [REQUEST], 1, true],
  ['more requests than the buffer holds', Array<string>(60).fill(REQUEST), 0, true],
])(
  'queries the journal again only if the live log may hold a server state change: %s',
  async (_, texts, dropped, isQueried) => {
    const { emptyBackends, commands } = fakeBalancer();
    const logObservation = (all: readonly string[], fromMs: number) =>
      ({
        kind: 'log',
        node: 'node01',
        dropped,
        lines: all.map((text, index) => ({
          unit: 'haproxy.service',
          priority: 6,
          from: 'unit' as const,
          text,
          atMs: fromMs + index,
        })),
      }) as const;
    const world = withObservations(worldWithNodes(1), [
      { kind: 'feed', node: 'node01', feed: 'journal', state: { state: 'live', sinceMs: 0 } },
      logObservation([REQUEST], 1),
    ]);
    await emptyBackends({ lines: outageLines }, 'a', evaluateWorld(world));
    const before = commands.length;
    expect(
      await emptyBackends(
        { exitCode: 1 },
        'a',
        evaluateWorld(withObservations(world, [logObservation(texts, 10)])),
      ),
    ).toEqual(['mail', 'web']);
    expect(commands.length > before).toBe(isQueried);
  },
);
