/** Makes the unit definitions of one node from a topology, as its systemd reads them before anything runs. */

import { requiredBy } from '../../model/topology/graph.ts';
import type {
  ServiceName,
  Step,
  Topology,
  UnitDependencies,
  UnitName,
  UnitType,
} from '../../model/topology.ts';

export type UnitDefinition = UnitDependencies & {
  readonly name: UnitName;
  readonly description: string;
  readonly kind: 'service' | 'target';
  /** Only services have one. */
  readonly type?: UnitType;
  /** SYSLOG_IDENTIFIER of the lines that its process writes. */
  readonly identifier: string;
  /** Time from exec until it serves, or until a oneshot has done its work. */
  readonly startMs: number;
  readonly remainAfterExit: boolean;
  /** Undefined: Restart=no. */
  readonly restartSecMs?: number;
  /** Undefined: no limit, systemd's default for oneshots. */
  readonly timeoutStartMs?: number;
  readonly service?: ServiceName;
  readonly step?: Step;
  /** The documented port of its first check, for log lines. */
  readonly port?: number;
};

/** A change of a unit file: these lines replace the earlier ones. */
export type UnitEdit = Partial<UnitDependencies>;

export const MULTI_USER = 'multi-user.target';
/** These timers never elapse, but their jobs can be run by hand. */
export const TIMERS = ['logrotate.timer', 'backup.timer', 'certbot.timer'];
const NETWORK_ONLINE = 'network-online.target';
const WAIT_ONLINE = 'systemd-networkd-wait-online.service';

/** The documented RestartSec, for units whose excerpt has none. */
const RESTART_SEC_MS = 10_000;
/** systemd's DefaultTimeoutStartSec. */
const TIMEOUT_START_MS = 90_000;
const STEP_MS = 1000;

/** Returns the quorum services and all services that require them. In a large cluster only control nodes run these. */
export const controlServices = (topology: Topology): ReadonlySet<ServiceName> => {
  const quorumServices = topology.services.filter(({ quorum }) => quorum !== undefined);
  const units = new Set(quorumServices.flatMap(({ unit }) => [unit, ...requiredBy(topology, unit)]));
  return new Set(topology.services.filter(({ unit }) => units.has(unit)).map(({ name }) => name));
};

const withoutSuffix = (unit: UnitName): string => unit.replace(/\.[a-z]+$/u, '');

/** A target without dependencies, unless `overrides` says otherwise. */
const define = (
  name: UnitName,
  description: string,
  overrides: Partial<UnitDefinition> = {},
): UnitDefinition => ({
  name,
  description,
  kind: 'target',
  after: [],
  requires: [],
  wants: [],
  identifier: withoutSuffix(name),
  startMs: 0,
  remainAfterExit: false,
  ...overrides,
});

/** A step runs where the service that it sets up and the units that it requires run. */
const runsHere = (
  step: Step,
  services: ReadonlySet<ServiceName>,
  presentUnits: ReadonlySet<UnitName>,
): boolean =>
  (step.service === undefined || services.has(step.service)) &&
  step.requires.every((unit) => unit.endsWith('.target') || presentUnits.has(unit));

/**
 * All units of a node that runs `services`: boot targets, then services and first-boot steps as declared, then
 * multi-user.target.
 */
export const unitDefinitions = (
  topology: Topology,
  services: ReadonlySet<ServiceName>,
): readonly UnitDefinition[] => {
  const nodeServices = topology.services.filter((service) => services.has(service.name));
  const presentUnits = new Set<UnitName>(nodeServices.map((service) => service.unit));
  const steps: Step[] = [];
  for (const step of topology.firstBoot.steps) {
    if (!runsHere(step, services, presentUnits)) continue;
    presentUnits.add(step.unit);
    steps.push(step);
  }
  const stepsBefore = (unit: UnitName): readonly UnitName[] =>
    steps.filter((step) => step.before.includes(unit)).map((step) => step.unit);

  const daemons = nodeServices.map((service) =>
    define(service.unit, `${service.title}: ${service.purpose}`, {
      kind: 'service',
      type: service.type,
      after: [...service.after, ...stepsBefore(service.unit)],
      requires: service.requires,
      wants: service.wants,
      identifier: service.name,
      startMs: service.startMs,
      restartSecMs: service.restartSec === undefined ? RESTART_SEC_MS : service.restartSec * 1000,
      timeoutStartMs: service.timeoutStartMs ?? TIMEOUT_START_MS,
      service: service.name,
      ...(service.checks[0] === undefined ? {} : { port: service.checks[0].port }),
    }),
  );
  const oneshots = steps.map((step) =>
    define(step.unit, `${step.title} (First Boot)`, {
      kind: 'service',
      type: step.type,
      after: [...step.after, ...stepsBefore(step.unit)],
      requires: step.requires,
      wants: step.wants,
      startMs: step.startMs ?? STEP_MS,
      remainAfterExit: step.remainAfterExit,
      restartSecMs: RESTART_SEC_MS,
      step,
    }),
  );
  const bootTargets = topology.bootTargets
    .filter((entry) => entry.unit.endsWith('.target') && entry.unit !== MULTI_USER)
    .map((entry) =>
      define(entry.unit, entry.unit === NETWORK_ONLINE ? 'Network is Online' : withoutSuffix(entry.unit), {
        after: [
          ...(entry.after === undefined ? [] : [entry.after]),
          ...(entry.unit === NETWORK_ONLINE ? [WAIT_ONLINE] : []),
        ],
        wants: entry.unit === NETWORK_ONLINE ? [WAIT_ONLINE] : [],
      }),
    );
  const waitOnline = define(WAIT_ONLINE, 'Wait for Network to be Configured', {
    kind: 'service',
    type: 'oneshot',
    startMs: 600,
    remainAfterExit: true,
  });
  const wantedUnits = [...bootTargets, ...daemons, ...oneshots].map((entry) => entry.name);
  return [
    ...bootTargets,
    waitOnline,
    ...TIMERS.map((name) => define(name, `Daily run of ${withoutSuffix(name)}`)),
    ...TIMERS.map((name) =>
      define(`${withoutSuffix(name)}.service`, `Daily ${withoutSuffix(name)}`, {
        kind: 'service',
        type: 'oneshot',
        startMs: 3000,
      }),
    ),
    ...daemons,
    ...oneshots,
    define(MULTI_USER, 'Multi-User System', { after: wantedUnits, wants: wantedUnits }),
  ];
};
