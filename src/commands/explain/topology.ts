/** Describes a service, a first-boot step or the whole topology, as plain text. Pure. */

import { fieldsOf, kindOf } from '../../model/checks/kinds.ts';
import type { Inventory } from '../../model/inventory.ts';
import { formatAge, formatSpan, plural } from '../../model/text/durations.ts';
import {
  type Dependency,
  dependenciesOf,
  dependentsOf,
  requiredBy,
  serviceByName,
  serviceByUnit,
} from '../../model/topology/graph.ts';
import { hasUnit, unitNames } from '../../model/topology/service-units.ts';
import type {
  CheckSpec,
  FlowHop,
  Service,
  Severity,
  Step,
  Topology,
  UnitName,
} from '../../model/topology.ts';
import { stopOverview, stopSection } from './stop.ts';
import { block, indented, layOut, type Part, type Row, table, toAscii, unitFile, WIDTH } from './text.ts';

export type ExplainOptions = {
  /** The nodes for which to say what a stop would do; without them this is left out. */
  readonly inventory?: Inventory;
  /** No characters beyond ASCII. */
  readonly ascii?: boolean;
  /** Where the text wraps: at 80 columns at most, but nowhere if they are infinite. */
  readonly columns?: number;
};

const severityMark: Readonly<Record<Severity, string>> = { lost: '✗', degraded: '⚠', works: '✓' };

const SEVERITY_LEGEND = [
  `${severityMark.lost} Complete service failure`,
  `${severityMark.degraded} Partial service degradation`,
  `${severityMark.works} No impact or minimal impact`,
];

const RELATION_LEGEND = [
  ['Requires', 'Hard dependency (service fails if dependency fails)'],
  ['Wants', 'Soft dependency (service starts even if dependency fails)'],
  ['After', "Ordering (wait for dependency to start, but doesn't require success)"],
] as const;

/**
 * Everything known of one service or first-boot step. It is found by its name or unit, a service also by its title;
 * case does not count. Undefined when there is none.
 */
export const explainService = (
  topology: Topology,
  name: string,
  options: ExplainOptions = {},
): string | undefined => {
  const wanted = name.toLowerCase();
  const named = serviceByName(topology, wanted);
  const services = named
    ? [named]
    : topology.services.filter(({ unit, title }) =>
        [unit, title].some((known) => known.toLowerCase() === wanted),
      );
  const texts = services.flatMap((service) => ['', ...serviceText(topology, service, options)]);
  if (texts.length > 0) return finish(texts.slice(1), options);
  const step = topology.firstBoot.steps.find((candidate) =>
    [candidate.name, candidate.unit].some((known) => known.toLowerCase() === wanted),
  );
  return step === undefined ? undefined : finish(stepText(topology, step), options);
};

/** The whole topology in short: levels and services, boot, first boot, the path of a request, and the legends. */
export const explainAll = (topology: Topology, options: ExplainOptions = {}): string => {
  const { firstBoot } = topology;
  const levels = topology.levels.flatMap((level) => {
    const services = topology.services.filter((service) => service.level === level.number);
    const about =
      level.description.toLowerCase() === level.title.toLowerCase() ? '' : ` (${level.description})`;
    return block(
      `Level ${level.number}: ${level.title}${level.title.includes(' ') ? '' : ' Services'}${about}`,
      table(services.map((service) => [service.name, service.purpose])),
    );
  });
  const targets = topology.bootTargets.map((target) => [target.unit, target.does.join(', ')] as const);
  const chain = firstBoot.chain.map((unit) => [unit, chainNote(topology, unit)] as const);
  return finish(
    [
      `${topology.title}: ${plural(topology.services.length, 'service')}. Details: plasmatop explain SERVICE`,
      ...levels,
      ...block('Boot', table(targets)),
      ...block('First boot, in this order', table(chain)),
      ...block('Path of a request', flowTable(topology, topology.flow)),
      ...block('Dependencies', table(RELATION_LEGEND)),
      ...block('When a service fails', indented(SEVERITY_LEGEND)),
      ...(options.inventory === undefined ? [] : stopOverview(topology, options.inventory)),
    ],
    options,
  );
};

const finish = (parts: readonly Part[], { ascii = false, columns = WIDTH }: ExplainOptions): string => {
  const text = layOut(parts, Number.isFinite(columns) ? Math.min(WIDTH, columns) : columns)
    .map((line) => line.trimEnd())
    .join('\n');
  return ascii ? toAscii(text) : text;
};

const seconds = (ms: number): string => (ms % 1000 === 0 && ms < 120_000 ? `${ms / 1000} s` : formatAge(ms));

const list = (items: readonly string[]): string => (items.length === 0 ? '–' : items.join(', '));

const withValues = (rows: readonly (readonly [string, string | undefined])[]): Row[] =>
  rows.flatMap(([name, text]) => (text === undefined ? [] : [[name, text]]));

const serviceText = (topology: Topology, service: Service, { inventory }: ExplainOptions): Part[] => {
  const level = topology.levels.find((candidate) => candidate.number === service.level);
  const steps = topology.firstBoot.steps.filter(
    (step) => step.service === service.name || step.requires.some((unit) => hasUnit(service, unit)),
  );
  const units = unitNames(service);
  const along = new Set(units.flatMap((unit) => requiredBy(topology, unit)));
  const path = topology.flow.filter((hop) => hop.from === service.name || hop.to === service.name);
  const { dataDir, backend, quorum } = service;
  const facts = withValues([
    [
      'level',
      level === undefined ? String(service.level) : `${level.number} ${level.title} (${level.description})`,
    ],
    ['critical', criticalText(service)],
    ['unit', `${units.join(', ')}${service.type === undefined ? '' : ` (type ${service.type})`}`],
    ['start', startText(topology, service)],
    ...relationRows(service),
    ['needs', list(dependenciesOf(topology, service.name).map(dependencyText))],
    ['needed by', list(dependentsOf(topology, service.name).map(dependencyText))],
    ['restarts too', list([...along].filter((unit) => !units.includes(unit)))],
    ['ports', list(service.ports.map(({ port, protocol, name }) => `${port}/${protocol} ${name}`))],
    ['data', dataDir],
    ['backend', backend && `${titleOf(topology, backend.service)} (stores ${backend.stores})`],
    ['quorum', quorum && quorumText(quorum)],
  ]);
  return [
    service.longName === undefined ? service.title : `${service.title} (${service.longName})`,
    service.purpose,
    '',
    ...table(facts, 0),
    ...block(
      'Checks',
      service.checks.flatMap((check) => checkTables(topology, check)),
    ),
    ...block(
      'When it fails',
      table(
        service.impact.map(({ severity, text, capabilities, perNode, guess }) => [
          `${severityMark[severity]} ${guess ? 'may mean: ' : ''}${text}`,
          `${capabilities
            .map((id) => topology.capabilities.find((entry) => entry.id === id)?.title ?? id)
            .join(', ')}${perNode ? ', on each node that fails' : ''}`,
        ]),
      ),
    ),
    ...block('What reduces the effect', indented(service.mitigations.map(({ text }) => text))),
    ...(inventory === undefined ? [] : stopSection(topology, inventory, service)),
    ...block('Path of a request', flowTable(topology, path)),
    ...block('First boot', table(steps.map((step) => [step.name, step.does.join(', ')]))),
    ...block('Unit file', service.excerpt === undefined ? [] : unitFile(service.excerpt)),
  ];
};

const stepText = (topology: Topology, step: Step): Part[] => {
  const { chain } = topology.firstBoot;
  const place = chain.indexOf(step.unit);
  const facts = withValues([
    ['unit', `${step.unit} (type ${step.type})`],
    ['stays', step.remainAfterExit ? 'active when it is done' : 'inactive when it is done'],
    ['service', step.service && titleOf(topology, step.service)],
    ['start', step.startMs === undefined ? undefined : `about ${seconds(step.startMs)}`],
    ['tries again', step.restartSec === undefined ? undefined : `after ${step.restartSec} s`],
    ...relationRows(step),
    ['before', list(step.before)],
    ['restarts too', list(requiredBy(topology, step.unit))],
    [
      'in the chain',
      place < 0 ? undefined : `${chain[place - 1] ?? 'first'} -> it -> ${chain[place + 1] ?? 'last'}`,
    ],
  ]);
  return [
    `${step.title}, a first-boot step`,
    '',
    ...table(facts, 0),
    ...block('What it does', indented(step.does)),
    ...block('Unit file', step.excerpt === undefined ? [] : unitFile(step.excerpt)),
  ];
};

const criticalText = ({ critical }: Service): string => {
  if (!critical.value) return 'no';
  return critical.why === undefined ? 'yes' : `yes: ${critical.why}`;
};

const startText = (topology: Topology, service: Service): string => {
  const { startMs, startAfter, timeoutStartMs, restartSec } = service;
  return [
    `about ${seconds(startMs)}${startAfter === undefined ? '' : ` after ${titleOf(topology, startAfter)}`}`,
    ...(timeoutStartMs === undefined ? [] : [`systemd gives up after ${seconds(timeoutStartMs)}`]),
    ...(restartSec === undefined ? [] : [`tries again after ${restartSec} s`]),
  ].join(', ');
};

const relationRows = ({ after, requires, wants }: Service | Step): Row[] => [
  ['After', list(after)],
  ['Requires', list(requires)],
  ['Wants', list(wants)],
];

const dependencyText = ({ service, by }: Dependency): string => `${service} (${by})`;

const quorumText = ({ votes, documented }: NonNullable<Service['quorum']>): string => {
  const needed = votes === undefined ? 'more than half of its members' : plural(votes, 'member');
  return `${needed} must be healthy${documented === undefined ? '' : `; documented as ${documented}`}`;
};

const titleOf = ({ services, outside = [] }: Topology, name: string): string =>
  [...services, ...outside].find((one) => one.name === name)?.title ??
  (name === 'client' ? 'External Client' : name);

/** The check's own settings: ", slow above 50 ms, every 10 s, answers within 800 ms". */
const paceText = ({ slowMs, intervalMs, timeoutMs, fall }: CheckSpec): string =>
  [
    slowMs === undefined ? '' : `, slow above ${slowMs} ms`,
    intervalMs === undefined ? '' : `, every ${formatSpan(intervalMs)}`,
    timeoutMs === undefined ? '' : `, answers within ${formatSpan(timeoutMs)}`,
    fall === undefined ? '' : `, fails after ${fall} in a row`,
  ].join('');

const checkTables = (topology: Topology, check: CheckSpec): Part[] => [
  ...table([[check.id, `${kindOf(check).expectation(check)}${paceText(check)}`]]),
  ...table(
    fieldsOf(check).map((field) => [
      field.name,
      [
        ...(field.role === 'fault' ? ['a fault'] : []),
        ...(field.atLeast === undefined ? [] : [`at least ${field.atLeast}`]),
        ...(field.equals === undefined ? [] : [field.equals]),
        ...(field.oneOf === undefined ? [] : [field.oneOf.join(' or ')]),
        ...(field.service === undefined ? [] : [`to ${titleOf(topology, field.service)}`]),
        ...(field.example === undefined ? [] : [`for example ${field.example}`]),
      ].join(', '),
    ]),
    4,
  ),
];

const flowTable = (topology: Topology, flow: readonly FlowHop[]): Part[] =>
  table(
    flow.map((hop) => {
      const arrow = hop.kind === 'call' ? '<->' : '->';
      const label = hop.port === undefined ? hop.label : `${hop.label} (${hop.port})`;
      const back = hop.returns === undefined || hop.returns === hop.label ? undefined : hop.returns;
      const more = [hop.role, back].filter((part) => part !== undefined).map((part) => ` (${part})`);
      return [
        `${titleOf(topology, hop.from)} ${arrow} ${titleOf(topology, hop.to)}`,
        `${label}${more.join('')}`,
      ];
    }),
  );

const chainNote = (topology: Topology, unit: UnitName): string => {
  const { steps, ready } = topology.firstBoot;
  const step = steps.find((candidate) => candidate.unit === unit);
  if (step !== undefined) return step.does.join(', ');
  if (unit === ready.unit) return ready.title;
  const service = serviceByUnit(topology, unit);
  return service === undefined ? '' : `about ${seconds(service.startMs)}`;
};
