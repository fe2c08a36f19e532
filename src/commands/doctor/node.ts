/** Checks a node over ssh. It only reads: nothing is changed there. */

import { shouldCheckRights } from '../../app/polling.ts';
import type { Config } from '../../config/types.ts';
import { blindSpotsOn } from '../../diagnose/blind-spots.ts';
import { hangFaultsOf } from '../../diagnose/health/host-faults.ts';
import { HANG_REMEDY, hostFaultText } from '../../diagnose/reasons/host-text.ts';
import { withChangedFiles } from '../../facts/changed-files.ts';
import { applyObservations, emptyFacts } from '../../facts/fold-facts.ts';
import type { Clock } from '../../lib/clock.ts';
import {
  hasNoRights,
  isRoot,
  rightsText,
  sudoPermittedUnits,
  sudoRemedy,
} from '../../model/actions/permissions.ts';
import type { ClusterFacts } from '../../model/cluster.ts';
import { type ClusterNode, sshArgumentsText, THIS_HOST } from '../../model/inventory.ts';
import type { NodeRights, NodeUnits } from '../../model/observation.ts';
import { plural } from '../../model/text/phrases.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { watchedUnits } from '../../model/topology/graph.ts';
import { problemOfCommandEnd } from '../../observe/collect/feed.ts';
import { shellOn } from '../../observe/collect/shell.ts';
import { runJournalctl } from '../../observe/journal/journal-query.ts';
import { journalctl } from '../../observe/journal/journalctl.ts';
import { createNodeCollector } from '../../observe/poll/node-collector.ts';
import type { SshConnection } from '../../observe/ssh/types.ts';
import { waitAtMost } from '../../observe/ssh/wait.ts';
import { BusClient } from '../../observe/systemd/bus-client.ts';
import { type CheckResult, failed, ok, skipped, warning } from './check-result.ts';
import { unitResults } from './installed-units.ts';

const QUERY_TIMEOUT_MS = 10_000;
/** These collectors would only repeat the finding about the journal. */
const SKIPPED_COLLECTORS = ['logErrors', 'restarts'];

export type NodeAccess = {
  readonly node: ClusterNode;
  readonly connection: SshConnection;
  readonly config: Config;
  readonly clock: Clock;
  readonly signal: AbortSignal;
};

const systemdResult = ({ systemdVersion, systemState }: NodeUnits, ms: number): CheckResult => {
  const summary = `systemd ${systemdVersion ?? '(version unknown)'}, ${systemState ?? 'state unknown'}`;
  return systemdVersion === undefined
    ? warning('systemd', summary, 'systemctl did not answer: does this node run systemd?', ms)
    : ok('systemd', summary, ms);
};

/** Compares the node's clock with this host's. `date` gives whole seconds, so the reported offset is a lower bound. */
const clockResult = async ({ connection, clock, signal }: NodeAccess): Promise<CheckResult> => {
  const beforeMs = clock.now();
  const result = await connection.run(['date', '+%s'], { timeoutMs: QUERY_TIMEOUT_MS, signal });
  const afterMs = clock.now();
  const seconds = result.ok ? /^(\d{9,11})\s*$/u.exec(result.stdout)?.[1] : undefined;
  if (seconds === undefined) return skipped('clock', 'the node did not report its time');
  const earliestMs = Number(seconds) * 1000;
  const ms = afterMs - beforeMs;
  const aheadMs = earliestMs - afterMs;
  const behindMs = beforeMs - (earliestMs + 1000);
  const offsetMs = Math.max(aheadMs, behindMs);
  if (offsetMs <= 1000) return ok('clock', 'within one second of this host', ms);
  const summary = `${Math.floor(offsetMs / 1000)} s ${aheadMs > behindMs ? 'ahead of' : 'behind'} this host`;
  return warning('clock', summary, 'synchronise both with NTP: timedatectl set-ntp true', ms);
};

/** Returns a warning for each hang that the node's host facts show. */
const hostResults = ({ hosts }: ClusterFacts): readonly CheckResult[] => {
  // The facts cover only this one node.
  const [hostFacts] = hosts.values();
  const host = hostFacts?.now;
  if (host === undefined) return [];
  const hangFaults = hangFaultsOf({ now: host }, host.atMs);
  return hangFaults.map((fault) => warning('disks', hostFaultText(fault), HANG_REMEDY));
};

const reasonToSkipRights = ({ readOnly, ssh }: Config): string => {
  if (readOnly) return 'readOnly is true, so no action can run';
  return ssh.checkRights ? 'sudo asks for a password (ssh.sudoNeedsPassword)' : 'ssh.checkRights is false';
};

const rightsResult = (
  { config, node }: NodeAccess,
  rights: NodeRights | undefined,
  ms: number | undefined,
): CheckResult => {
  const { ssh } = config;
  if (!shouldCheckRights(config)) return ok('rights', `not checked: ${reasonToSkipRights(config)}`);
  const check = ssh.sudo && !isRoot(rights) ? 'sudo' : 'rights';
  if (rights === undefined || rights.by === 'unknown') {
    const sshPrefix = node.ssh === THIS_HOST ? '' : `ssh ${sshArgumentsText(node)} `;
    const remedy = `try it manually: ${sshPrefix}${ssh.sudo ? 'sudo -n -l' : 'id'}`;
    return warning(check, 'the node did not report what the account may do', remedy, ms);
  }
  const summary = rightsText(rights);
  if (summary === '') return ok(check, 'every action is allowed', ms);
  // Rules for named units are the recommended set-up, so they are no reason for a warning.
  const units = sudoPermittedUnits(rights);
  if (units.length > 0) return ok(check, `actions are allowed only on ${units.join(', ')}`, ms);
  const remedy =
    rights.by === 'sudo' ? sudoRemedy(node.name, rights) : 'set ssh.sudo: true, or see docs/rights.md';
  return (hasNoRights(rights) ? failed : warning)(check, summary, remedy, ms);
};

const journalResult = async ({
  connection,
  config,
  clock,
  signal,
  node,
}: NodeAccess): Promise<CheckResult> => {
  const startedMs = clock.monotonic();
  const argv = journalctl({ units: watchedUnits(config.topology, node).slice(0, 1), lines: 1 });
  const result = await runJournalctl(shellOn(connection), argv, {
    sudo: config.ssh.sudo,
    timeoutMs: QUERY_TIMEOUT_MS,
    signal,
  });
  const ms = clock.monotonic() - startedMs;
  if (!result.problem) return ok('journal', `can be read${result.usedSudo ? ', with sudo' : ''}`, ms);
  const { detail, remedy } = result.problem;
  return warning('journal', sanitiseLine(detail, 200), sanitiseLine(remedy, 200), ms);
};

const BRIDGE = 'systemd-stdio-bridge';
const COMMAND_NOT_FOUND = 127;

/** Opens the node's system bus as the console does, and waits until systemd has agreed to send its signals. */
const signalsResult = async ({ connection, clock, signal }: NodeAccess): Promise<CheckResult> => {
  const startedMs = clock.monotonic();
  const tookMs = (): number => clock.monotonic() - startedMs;
  const installRemedy = `install ${BRIDGE} (it comes with systemd); until then changes are found by polling`;
  const signalsWarning = (detail: string, remedy: string): CheckResult =>
    warning('signals', sanitiseLine(detail, 200), sanitiseLine(remedy, 200), tookMs());
  const opened = await connection.open([BRIDGE]);
  if (!opened.ok) return signalsWarning(opened.failure.detail, opened.failure.remedy);
  const { command } = opened;
  command.stderr.resume();
  const subscribed = new Promise<CheckResult>((resolve) => {
    const client = new BusClient({
      write: (bytes) => command.stdin.write(bytes),
      onLive: () => resolve(ok('signals', 'systemd reports changes at once', tookMs())),
      onSignal: () => {},
    });
    command.stdout.on('data', (chunk: Buffer) => {
      try {
        client.feed(chunk);
      } catch (error) {
        resolve(
          signalsWarning(`the system bus: ${error instanceof Error ? error.message : String(error)}`, ''),
        );
      }
    });
  });
  const ended = command.ended.then((end) => {
    const { detail, remedy } = problemOfCommandEnd(end, BRIDGE, installRemedy);
    return signalsWarning(
      detail,
      end.kind === 'exited' && end.exitCode === COMMAND_NOT_FOUND ? remedy : installRemedy,
    );
  });
  try {
    const result = await waitAtMost(Promise.race([subscribed, ended]), QUERY_TIMEOUT_MS, signal);
    return result.kind === 'value'
      ? result.value
      : signalsWarning('the system bus does not answer', installRemedy);
  } finally {
    command.close();
  }
};

/**
 * Returns a warning for each thing that plasmatop cannot observe on the node. Without `facts`, the node was not read,
 * and only the health checks that cannot run are listed.
 */
export const blindSpotResults = (
  { topology, inventory }: Config,
  node: ClusterNode,
  facts = emptyFacts([], [node], 0),
): readonly CheckResult[] =>
  blindSpotsOn({ facts, topology, inventory }, node.name).map(({ message, remedy }) =>
    warning('blind spot', message, remedy),
  );

/** Runs the checks one after the other, over one connection. */
export const nodeResults = async (access: NodeAccess): Promise<readonly CheckResult[]> => {
  const { connection, clock, signal, node, config } = access;
  const startedMs = clock.monotonic();
  const extraCollectors = shouldCheckRights(config) ? ['rights'] : [];
  const nodeCollector = createNodeCollector(
    { node, connection, clock, topology: config.topology, sudo: config.ssh.sudo },
    { optInCollectors: extraCollectors },
  );
  const snapshotResult = await nodeCollector.snapshot({
    signal,
    timeoutMs: config.ssh.connectTimeoutMs + QUERY_TIMEOUT_MS,
  });
  const ms = clock.monotonic() - startedMs;
  if (!snapshotResult.ok) {
    const { kind, detail, remedy } = snapshotResult.failure;
    return [
      failed(kind === 'no-commands' || kind === 'no-fork' ? 'commands' : 'systemd', detail, remedy, ms),
      ...blindSpotResults(config, node),
    ];
  }
  let facts = emptyFacts([], [node], clock.now());
  const tookMs = new Map<string, number>();
  for (const { name, collect } of nodeCollector.collectors.filter(
    (collector) => !SKIPPED_COLLECTORS.includes(collector.name),
  )) {
    const queryStartMs = clock.monotonic();
    const result = await collect(signal);
    tookMs.set(name, clock.monotonic() - queryStartMs);
    if (result !== undefined && result.kind !== 'view') facts = applyObservations(facts, [result]);
  }
  facts = applyObservations(facts, [
    { kind: 'connection', node: node.name, connection: connection.state() },
    { kind: 'blindSpots', node: node.name, response: nodeCollector.blindSpots() },
  ]);
  const rights = facts.rights.get(node.name);
  const { units } = withChangedFiles(snapshotResult.snapshot, facts.hosts.get(node.name)?.now);
  return [
    systemdResult(snapshotResult.snapshot, ms),
    ...unitResults(node, config.ssh.sudo && !isRoot(rights), units),
    await clockResult(access),
    ...hostResults(facts),
    rightsResult(access, rights, tookMs.get('rights')),
    await journalResult(access),
    ...blindSpotResults(config, node, facts),
    config.ssh.follow
      ? await signalsResult(access)
      : ok(
          'signals',
          `not followed because ssh.follow is false; polling ${plural(nodeCollector.units.length, 'unit')}`,
        ),
  ];
};
