/** `plasmatop doctor`: checks this host, the ssh connection to every node and its endpoints, and says what to do. */

import PQueue from 'p-queue';
import { evaluationOptionsOf, probeOptionsOf } from '../../config/evaluation-options.ts';
import type { Config } from '../../config/types.ts';
import { pick } from '../../model/collections.ts';
import type { CheckTarget, ClusterNode } from '../../model/inventory.ts';
import { withClusterFlags } from '../../model/text/shell-quote.ts';
import { expectedTargets } from '../../model/topology/graph.ts';
import { createProber, type Prober } from '../../observe/checks/prober.ts';
import type { SshPool } from '../../observe/ssh/pool.ts';
import { type CommandContext, defineCommand, exitCode } from '../command.ts';
import { json, nodeFilterFlag, nodes } from '../command-line/flags.ts';
import { connect } from '../live.ts';
import { loadOrDiscoverConfig } from '../load-config.ts';
import { resolveNodeArg } from '../targets.ts';
import { type CheckResult, type Section, skipped, worstOf } from './check-result.ts';
import { endpointResult } from './endpoint.ts';
import { localResults } from './local-host.ts';
import { loginResults, nameResult } from './login.ts';
import { blindSpotResults, nodeResults } from './node.ts';
import { prometheusResults } from './prometheus.ts';

/** A bastion drops connections beyond ten at once, and each node is logged in to twice. */
const NODES_AT_ONCE = 4;
/** More handshakes at the same time would slow each other down. */
const ENDPOINTS_AT_ONCE = 6;

type DoctorContext = {
  readonly config: Config;
  readonly context: CommandContext;
  readonly connections: SshPool;
  readonly prober: Prober;
  readonly endpoints: PQueue;
};

const checkEndpoint = async (
  { prober, config, context }: DoctorContext,
  target: CheckTarget,
): Promise<CheckResult> => {
  let result = await prober.probe(target, context.stopped);
  // A timeout is retried once, because a single dropped packet is not a fault.
  if (!result.ok && result.failure.kind === 'timeout') result = await prober.probe(target, context.stopped);
  return endpointResult(target, result, context.clock.now(), evaluationOptionsOf(config).certificateWarnMs);
};

const sshResults = async (doctor: DoctorContext, node: ClusterNode): Promise<readonly CheckResult[]> => {
  const { config, context, connections } = doctor;
  const login = await loginResults(node, config, context, connections);
  const connection = connections.connection(node.name);
  if (!login.isLoggedIn || connection === undefined) {
    const usesSsh = config.ssh.enabled && node.ssh !== undefined;
    return [
      ...login.findings,
      ...(usesSsh ? [skipped('the rest', 'cannot be checked without ssh')] : []),
      ...blindSpotResults(config, node),
    ];
  }
  const { clock, stopped: signal } = context;
  return [...login.findings, ...(await nodeResults({ node, connection, config, clock, signal }))];
};

/** Checks one node: its name, its login and what can be read over ssh, and its endpoints. */
const sectionOf = async (doctor: DoctorContext, node: ClusterNode): Promise<Section> => {
  const { config, context, endpoints } = doctor;
  if (context.stopped.aborted) return { title: node.name, findings: [] };
  // A check that belongs to no node, such as that of an entry point, is listed under the first node.
  const targets = expectedTargets(config.topology, { ...config.inventory, nodes: [node] }).filter(
    (target) => (target.node || config.inventory.nodes[0]?.name) === node.name,
  );
  // Behind a jump host, ssh may have to carry the checks, too.
  const isOverSsh =
    targets.some(({ via }) => via === 'ssh') ||
    (node.via === undefined && (await doctor.connections.connection(node.name)?.isIndirect()) === true);
  const nameCheck = nameResult(node, context, !isOverSsh);
  const sshChecks = sshResults(doctor, node);
  const [name, login, endpointResults] = await Promise.all([
    nameCheck,
    sshChecks,
    // Without an address, or before a needed ssh login, every endpoint would only report the same failure.
    Promise.all([nameCheck, isOverSsh && sshChecks]).then(([{ state }]) =>
      state === 'failed' && !isOverSsh
        ? [skipped('endpoints', 'cannot be checked without an address')]
        : endpoints.addAll(targets.map((target) => () => checkEndpoint(doctor, target))),
    ),
  ]);
  return { title: node.name, findings: [name, ...login, ...endpointResults] };
};

const flags = { ...nodeFilterFlag, ...nodes, ...json };

/** Formats the results for --json. The first section must be this host's. `schema` counts breaking changes. */
const sectionsJson = (cluster: string, sections: readonly Section[]): string => {
  const [localSection, ...nodes] = sections.map(({ title, findings }) => ({
    name: title,
    findings: findings.map((finding) => pick(finding, 'check', 'state', 'message', 'remedy', 'ms')),
  }));
  return `${JSON.stringify({ schema: 1, cluster, verdict: worstOf(sections), local: localSection?.findings ?? [], nodes })}\n`;
};

const EXIT_CODES = { ok: exitCode.ok, warning: exitCode.degraded, failed: exitCode.down } as const;

const doctor = async (context: CommandContext<typeof flags>): Promise<number> => {
  const config = await loadOrDiscoverConfig(context);
  const { stdout, clock, random, stopped } = context;
  const requestedNames = context.flags.node?.flatMap((arg) => resolveNodeArg(arg, config.inventory));
  const selectedNodes = config.inventory.nodes.filter(
    ({ name }) => requestedNames === undefined || requestedNames.includes(name),
  );
  const textFormat = context.flags.json ? undefined : await import('./format.ts');
  const options = { ascii: config.ui.ascii, columns: stdout.columns || undefined };
  const withPasteableRemedy = (result: CheckResult): CheckResult =>
    result.remedy ? { ...result, remedy: withClusterFlags(result.remedy, config.clusterFlags) } : result;
  const connections = connect(config, context, requestedNames);
  const prober = (context.network?.createProber ?? createProber)({
    ...probeOptionsOf(config),
    clock,
    random,
    connection: connections.connection,
  });
  const endpoints = new PQueue({ concurrency: ENDPOINTS_AT_ONCE });
  const queue = new PQueue({ concurrency: NODES_AT_ONCE });
  const doctorContext: DoctorContext = { config, context, connections, prober, endpoints };
  const nodeSections = selectedNodes.map((node) => queue.add(() => sectionOf(doctorContext, node)));
  try {
    const sections: Section[] = [];
    const localSection = Promise.all([
      localResults(config, context),
      prometheusResults(config, context),
    ]).then((findings) => ({ title: 'here', findings: findings.flat() }));
    // Sections are written in the order of the configuration, each once those before it are written.
    for (const pendingSection of [localSection, ...nodeSections]) {
      const { title, findings } = await pendingSection;
      if (stopped.aborted) return exitCode.ok;
      const section = { title, findings: findings.map(withPasteableRemedy) };
      sections.push(section);
      if (textFormat !== undefined) stdout.write(`${textFormat.sectionText(section, options)}\n`);
    }
    stdout.write(
      textFormat === undefined ? sectionsJson(config.cluster, sections) : textFormat.summaryText(sections),
    );
    return EXIT_CODES[worstOf(sections)];
  } finally {
    // After a signal the running checks end at once. They must all have ended before the connections are closed.
    await Promise.allSettled(nodeSections);
    await Promise.all([connections.close(), prober.close()]);
  }
};

export const command = defineCommand({
  flags,
  examples: [
    ['plasmatop doctor', 'check everything; prints problems with their remedies'],
    ['plasmatop doctor --node node02', 'check one node and this host'],
    [`plasmatop doctor --json | jq -r '.nodes[].findings[].remedy // empty'`, 'only the remedies'],
  ],
  exits: [
    ['0', 'no problems'],
    ['1', 'warnings: the console works, with limits'],
    ['2', 'something does not work'],
  ],
  reportsByExitCode: true,
  takesFleet: true,
  run: doctor,
});
