/** Tests the way from a node's answers about names to the findings. The answers are those of Debian 13. */

import { describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { unresolvedNameIn } from '../../../../src/logs/lookup-errors.ts';
import type { LostSuccess } from '../../../../src/model/lost-success.ts';
import type { Lookup, NameServer, NodeNames } from '../../../../src/model/names.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { namesCollector } from '../../../../src/observe/names/names-collector.ts';
import { parseNames } from '../../../../src/observe/names/script.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { planOn, type Setup, STOPPED, smallCluster } from '../../act/plan/small-cluster.ts';
import { START_MS, unhealthyResponse } from '../../diagnose/world.ts';

const SILENT: NameServer = { address: '10.255.255.53', answers: false };
const WORKING: NameServer = { address: '192.0.2.53', answers: true };
const alias = (outcome: Lookup['outcome'], more: Partial<Lookup> = {}): Lookup => ({
  name: 'node03',
  node: 'node03',
  outcome,
  ...more,
});
const database = (outcome: Lookup['outcome'], more: Partial<Lookup> = {}): Lookup => ({
  name: 'db',
  outcome,
  ...more,
});

const namesOn = (node: string, names: Partial<NodeNames>): Observation => ({
  kind: 'names',
  node,
  response: { atMs: START_MS, sinceMs: START_MS, lookups: [], servers: [], ...names },
});

const FAILURE = {
  text: 'could not translate host name "db" to address: Name or service not known',
  priority: 3,
  perMinute: 30,
};
const ERROR = { ...FAILURE, unit: 'app.service', sinceMs: START_MS, isNew: true };
const LOST_WORK: LostSuccess = {
  unit: 'app.service',
  state: 'failing',
  sinceMs: START_MS,
  usual: { label: 'job done', perMinute: 30, perMinuteNow: 0, isLost: true },
  failure: FAILURE,
};
const WORK_GOES_ON: LostSuccess = {
  unit: 'app.service',
  state: 'working',
  sinceMs: START_MS,
  harmlessErrors: [FAILURE.text],
};

const logsLookupError = (more: object = {}): Observation => ({
  kind: 'logErrors',
  node: 'node01',
  response: { errors: [ERROR], ...more },
});

const nameFindings = (observations: readonly Observation[], setup: Setup = {}) =>
  smallCluster({ nodes: 3, ...setup, observations }).findings.filter(({ kind }) => kind === 'dns-failure');

// biome-ignore format: one case in a line
it.each<[string, Partial<NodeNames>, Partial<NodeNames>, Observation[]]>([
  ['no node has DNS', { servers: [SILENT], lookups: [alias('missing')] }, { servers: [SILENT], lookups: [alias('slow')] }, []],
  ['the names of the nodes are aliases of ssh', { servers: [WORKING], lookups: [alias('missing')] }, { servers: [WORKING] }, []],
  ['only a peer has a name in /etc/hosts', { servers: [SILENT], lookups: [alias('missing')] }, { lookups: [alias('found', { isInHostsFile: true })] }, []],
  ['a peer has a name server that knows more', { servers: [WORKING], lookups: [alias('missing')] }, { lookups: [alias('found')] }, []],
  ['one of two name servers is silent', { servers: [WORKING, SILENT], hasAnswered: true }, {}, []],
  ['a name server ignores the test, but resolves', { servers: [SILENT], isReconfigured: true, lookups: [alias('found')] }, {}, []],
  ['a logged name has never existed', { servers: [WORKING], lookups: [database('missing')] }, { lookups: [database('missing')] }, [logsLookupError()]],
  ['the work goes on beside a missing name', { servers: [WORKING], lookups: [database('missing')] }, {}, [logsLookupError({ lostSuccesses: [WORK_GOES_ON] })]],
  ['a name that was asked for comparison is gone', { servers: [WORKING], lookups: [database('missing', { wasFound: true })] }, {}, []],
])('there is no finding if %s', (_, first, second, more) => {
  expect(nameFindings([namesOn('node01', first), namesOn('node02', second), ...more])).toEqual([]);
});

const NO_DNS = 'Names do not resolve on node01: name server 10.255.255.53 does not answer.';

// biome-ignore format: one case in a line
it.each<[string, Partial<NodeNames>, Partial<NodeNames>, Observation[], string]>([
  ['a name has resolved before', { lookups: [alias('missing', { wasFound: true })] }, {}, [], 'node03 does not resolve on node01.'],
  ['a configured name times out', { servers: [WORKING], lookups: [database('slow', { unit: 'app.service' })] }, {}, [], 'db does not resolve in time on node01.'],
  ['a logged name resolves on a peer', { lookups: [database('missing')] }, { lookups: [database('found')] }, [logsLookupError()], 'db does not resolve on node01.'],
  ['the usual lines stop with the error', { lookups: [database('missing')] }, {}, [logsLookupError({ lostSuccesses: [LOST_WORK] })], 'db does not resolve on node01.'],
  ['only the lost work names the error', { lookups: [database('missing')] }, {}, [logsLookupError({ errors: [], lostSuccesses: [LOST_WORK] })], 'db does not resolve on node01.'],
  ['an older recording says that the usual lines have stopped', { lookups: [database('missing')] }, {}, [logsLookupError({ errors: [{ ...ERROR, hasReplacedUsual: true }] })], 'db does not resolve on node01.'],
  ['the servers have answered before', { servers: [SILENT], hasAnswered: true }, {}, [], NO_DNS],
  ['resolv.conf was changed after the boot', { servers: [SILENT], isReconfigured: true }, {}, [], NO_DNS],
  ['the server answers a peer', { servers: [SILENT] }, { servers: [{ ...SILENT, answers: true }] }, [], NO_DNS],
  ['a peer finds the nodes in DNS', { servers: [SILENT], lookups: [alias('slow')] }, { lookups: [alias('found')] }, [], NO_DNS],
  ['a unit begins to log failed lookups', { servers: [SILENT] }, {}, [logsLookupError()], NO_DNS],
])('there is a cause if %s', (_, first, second, more, summary) => {
  const findings = nameFindings([namesOn('node01', first), namesOn('node02', second), ...more]);
  expect(findings).toMatchObject([{ role: 'cause', verdict: 'degraded', summary }]);
});

describe('a watched name server', () => {
  const services = { app: {}, dnsmasq: { interchangeable: true } };
  const local = (answers: boolean): NameServer => ({ address: '127.0.0.1', answers });

  it('explains the names and the errors about them when it is stopped', () => {
    const observations = [namesOn('node01', { servers: [local(false)] }), logsLookupError()];
    const cluster = smallCluster({ services, units: { 'dnsmasq@node01': STOPPED }, observations });
    expect(cluster.causes).toMatchObject([{ kind: 'stopped', where: 'dnsmasq on node01' }]);
    expect(cluster.findings.find(({ kind }) => kind === 'dns-failure')).toMatchObject({
      role: 'symptom',
      causedBy: cluster.causes,
    });
  });

  it('explains a failing check of a service that logs failed lookups', () => {
    const cluster = smallCluster({
      services: { ...services, app: { checks: [{ id: 'health', kind: 'http', port: 8100 }] } },
      units: { 'dnsmasq@node01': STOPPED },
      responses: ({ instance }, atMs) =>
        instance === 'app@node01' ? unhealthyResponse(atMs, {}) : undefined,
      observations: [namesOn('node01', { servers: [local(false)] }), logsLookupError()],
    });
    expect(cluster.causes).toMatchObject([{ where: 'dnsmasq on node01', explains: ['app@node01'] }]);
  });

  it('may not be stopped with a plain yes, unless the node has another one that answers', () => {
    const hazardsWith = (...servers: readonly NameServer[]) =>
      planOn(
        smallCluster({ services, observations: [namesOn('node01', { servers })] }),
        'stop',
        'dnsmasq@node01',
      ).hazards ?? [];
    const hazard = expect.stringContaining('names would not resolve on node01');
    expect(hazardsWith(local(true))).toEqual([hazard]);
    expect(hazardsWith(local(true), SILENT)).toEqual([hazard]);
    expect(hazardsWith(local(true), WORKING)).toEqual([]);
  });
});

it.each([
  [
    'could not translate host name "db.internal" to address: Temporary failure in name resolution',
    'db.internal',
  ],
  ["Failed to resolve 'queue.internal' ([Errno -2] Name or service not known)", 'queue.internal'],
  ['curl: (6) Could not resolve host: Downloads.example', 'downloads.example'],
  ['php_network_getaddresses: getaddrinfo for redis failed: Name or service not known', 'redis'],
  ['dial tcp: lookup api.example on 127.0.0.53:53: server misbehaving', 'api.example'],
  ['Error: getaddrinfo EAI_AGAIN db', 'db'],
  ['Error -2 connecting to cache:6379. Name or service not known.', 'cache'],
  ['socket.gaierror: [Errno -3] Temporary failure in name resolution', undefined],
  ['Could not resolve host: --help', undefined],
  ['lookup users took 3 s', undefined],
])('the name in "%s" is %s', (text, name) => {
  expect(unresolvedNameIn(text)).toBe(name);
});

it('a lookup or a server that could not be tested is not taken for a failure', () => {
  const stdout =
    'name db 127\nname cache 137\nserver 192.0.2.53 127\nserver fe80::1 unknown\nplasmatop:end\n';
  expect(parseNames(stdout, ['db', 'cache'])).toEqual({
    lookups: [{ name: 'cache', outcome: 'slow' }],
    servers: [{ address: '192.0.2.53' }, { address: 'fe80::1' }],
    isReconfigured: false,
  });
  expect(parseNames('name db 2\n', ['db'])).toBeUndefined();
});

describe('the collector', () => {
  /** Runs the collector every 4 s for two minutes, and resolves with the programs that it has started. */
  const programsInTwoMinutes = async (answer: string): Promise<readonly string[]> => {
    const programs: string[] = [];
    let nowMs = 0;
    const run = async (argv: readonly string[]) => {
      programs.push(argv[4] ?? '');
      return { ok: true, exitCode: 0, stdout: `${answer}\nplasmatop:end\n`, stderr: '' };
    };
    const collect = collectorOn(
      namesCollector,
      { run, state: () => {} },
      {
        cluster: smallCluster(),
        snapshot: { atMs: 0, units: [], systemState: 'running' },
        clock: { ...systemClock, monotonic: () => nowMs },
      },
    );
    for (; nowMs < 120_000; nowMs += 4000) await collect();
    return programs;
  };

  it('asks a node without DNS only once', async () => {
    const answer = 'name node01 0\nlisted node01\nname node02 2\nserver 10.255.255.53 1';
    expect(await programsInTwoMinutes(answer)).toEqual(['sh']);
  });

  it('confirms the names that resolve with one getent every 20 s', async () => {
    const programs = await programsInTwoMinutes('name node01 0\nname node02 0\nserver 192.0.2.53 0');
    expect(programs).toEqual(['sh', ...Array.from({ length: 5 }, () => 'getent')]);
  });
});
