/** `plasmatop maintenance add|list|remove`: manages maintenance windows from the command line. */

import { maintenanceIn } from '../act/audit/maintenance-windows.ts';
import { openAudit } from '../act/audit-file/audit.ts';
import { policyObjections } from '../act/run/policy.ts';
import { pollUntilSettled } from '../app/settle.ts';
import { writeMaintenance } from '../app/write-maintenance.ts';
import { saveClusterIdentity } from '../config/identity.ts';
import type { Config } from '../config/types.ts';
import { maintenanceScope } from '../diagnose/maintenance-scope.ts';
import { localZone } from '../lib/clock.ts';
import { targetName, targetShortName } from '../model/actions/action-name.ts';
import type { Cluster } from '../model/cluster.ts';
import { isSameSubject } from '../model/finding.ts';
import { nodeByName } from '../model/lookup.ts';
import type { Maintenance, MaintenanceRequest } from '../model/maintenance-schema.ts';
import {
  activeMaintenance,
  DEFAULT_MAINTENANCE_MS,
  maintenanceNames,
  maintenanceText,
} from '../model/maintenance-windows.ts';
import { formatAge } from '../model/text/durations.ts';
import { readEntries } from './audit.ts';
import { type CommandContext, defineCommand, exitCode, refusal } from './command.ts';
import { choice, duration, jsonLines, nodes, text } from './command-line/flags.ts';
import { openConnections } from './live.ts';
import { loadConfigWithServices } from './load-config.ts';
import { maintenanceJson } from './status/json.ts';
import { readTargets } from './targets.ts';

const flags = {
  for: { type: duration, help: 'how long the maintenance takes (default 1h)' },
  reason: { type: text('TEXT'), help: 'reason for the maintenance' },
  ...nodes,
  ...jsonLines,
} as const;

type Context = CommandContext<typeof flags>;

/** Polls the cluster once. Only the nodes know whether a unit has failed or was started again. */
const pollCluster = async (config: Config, context: Context): Promise<Cluster> => {
  const connections = openConnections(config, context);
  return pollUntilSettled(config, connections, { ...context, onFault: () => {} }).finally(() =>
    connections?.close(),
  );
};

/** Expired maintenance is still listed for this long. */
const LISTED_MS = 86_400_000;

const readWindows = async (config: Config, context: Context): Promise<readonly Maintenance[]> => {
  const entries = await readEntries(config.audit.file, context);
  return maintenanceIn(entries, config).filter(({ untilMs }) => context.clock.now() - untilMs < LISTED_MS);
};

/** The text for each state of the JSON output. */
const STATE_TEXTS = {
  active: 'active',
  expired: 'expired',
  ended: 'ended by a new start',
  'unknown-node': 'unknown node',
};

/** Loads Ink only if there is a row to draw. */
const drawTable = async (rows: readonly (readonly string[])[]): Promise<readonly string[]> =>
  rows.length === 0 ? [] : (await import('./table-lines.tsx')).tableLines(rows);

const listWindows = async (config: Config, context: Context): Promise<void> => {
  const windows = await readWindows(config, context);
  const nowMs = context.clock.now();
  const needsPoll = windows.some(({ runs, untilMs }) => runs !== undefined && untilMs > nowMs);
  const activeWindows = needsPoll ? activeMaintenance(await pollCluster(config, context)) : windows;
  const stateOf = ({ target, untilMs }: Maintenance): keyof typeof STATE_TEXTS => {
    if (nodeByName(config.inventory, target.node) === undefined) return 'unknown-node';
    if (untilMs <= nowMs) return 'expired';
    return activeWindows.some(
      (candidate) => isSameSubject(candidate.target, target) && candidate.untilMs === untilMs,
    )
      ? 'active'
      : 'ended';
  };
  const lines = context.flags.json
    ? windows.map((maintenance) =>
        JSON.stringify({ v: 1, ...maintenanceJson(maintenance), state: stateOf(maintenance) }),
      )
    : await drawTable(
        windows.map((maintenance) => [
          targetName(maintenance.target),
          STATE_TEXTS[stateOf(maintenance)],
          maintenanceText(maintenance, nowMs, localZone(nowMs)),
        ]),
      );
  for (const line of lines) context.stdout.write(`${line}\n`);
};

const addRequest = async (
  names: readonly string[],
  config: Config,
  context: Context,
): Promise<MaintenanceRequest> => {
  const { for: forMs = DEFAULT_MAINTENANCE_MS } = context.flags;
  if (forMs === 0) throw refusal('--for must be greater than 0', 'Leave out --for, or write 30m.');
  // The verb `start` is used here only because it accepts every kind of target.
  const { targets } = readTargets('start', names, [], config);
  if (targets.every(({ kind }) => kind === 'node'))
    return { scopes: targets.map((target) => ({ target })), forMs };
  const cluster = await pollCluster(config, context);
  return { scopes: targets.map((target) => maintenanceScope(cluster, target)), forMs };
};

/** Matches the names against the audit log first, so that maintenance on a removed node can be ended, too. */
const removeRequest = async (
  names: readonly string[],
  config: Config,
  context: Context,
): Promise<MaintenanceRequest> => {
  const windows = await readWindows(config, context);
  const scopes = names.flatMap((name) => {
    const matchesByName = windows.filter(({ target }) =>
      [targetName(target), targetShortName(target)].includes(name),
    );
    const resolvedTargets = matchesByName.length > 0 ? [] : readTargets('start', [name], [], config).targets;
    const matches = [
      ...matchesByName,
      ...windows.filter(({ target }) =>
        resolvedTargets.some((candidate) => isSameSubject(candidate, target)),
      ),
    ];
    if (matches.length === 0)
      throw refusal(`there is no maintenance on ${name}`, 'See: plasmatop maintenance list');
    return matches.map(({ target }) => ({ target }));
  });
  return { scopes };
};

export const command = defineCommand({
  args: {
    usage: 'add|list|remove [TARGET…]',
    first: choice('SUBCOMMAND', 'a subcommand', ['add', 'list', 'remove']),
    type: text('TARGET', 'targets'),
    many: true,
  },
  flags,
  sections: [
    {
      title: 'Targets',
      rows: [
        ['NODE', 'everything on a node; @TAG: on all nodes with this tag'],
        ['SERVICE@NODE', 'a service on one node; if its unit has failed, only that failure'],
        ['SERVICE', 'a service on all its nodes'],
      ],
      after: 'Faults in maintenance are listed last and raise no alert, unless a quorum or service is lost.',
    },
  ],
  examples: [
    ['plasmatop maintenance add node02 --for 30m --reason kernel', 'silence node02 for half an hour'],
    ['plasmatop maintenance remove node02', 'end that maintenance'],
    ['plasmatop maintenance list', 'what is in maintenance, by whom, and until when'],
  ],
  exits: [
    ['0', 'done'],
    ['66', 'the audit log cannot be read'],
    ['73', 'the audit log cannot be written'],
    ['77', 'read-only, or a required reason is missing'],
  ],
  run: async (context) => {
    const [subcommand = 'list', ...names] = context.args;
    if (subcommand === 'list' ? names.length > 0 : names.length === 0)
      throw refusal(
        'maintenance takes add TARGET, remove TARGET or list',
        'Example: plasmatop maintenance add node02',
      );
    const config = await loadConfigWithServices(context);
    if (subcommand === 'list') return listWindows(config, context).then(() => exitCode.ok);
    const { reason } = context.flags;
    const policy = { readOnly: config.readOnly, needsReason: config.audit.reason };
    const [objection] = policyObjections(policy, reason);
    if (objection !== undefined) throw refusal(objection, '', exitCode.noPermission);
    const request = {
      ...(await (subcommand === 'add' ? addRequest : removeRequest)(names, config, context)),
      reason,
    };
    const audit = openAudit(config.audit.file, undefined, {
      ...config.audit,
      inventory: config.inventory,
    });
    saveClusterIdentity(config);
    const { cluster } = config.inventory;
    const problem = await writeMaintenance(request, { policy, audit, cluster, nowMs: context.clock.now() });
    await audit.settled();
    if (problem !== undefined) throw refusal(problem, '', exitCode.cannotCreate);
    const { scopes, forMs } = request;
    const result = forMs === undefined ? 'maintenance ended' : `maintenance for ${formatAge(forMs)}`;
    if (!context.flags.json) context.stdout.write(`${maintenanceNames(scopes)}: ${result}\n`);
    return exitCode.ok;
  },
});
