/** Builds a small cluster from a few services and unit states, through the real diagnosis. */

import { type PlanInput, planAction } from '../../../../src/act/plan/plan.ts';
import { emptyFacts } from '../../../../src/facts/fold-facts.ts';
import type { ActionTarget, Plan, Verb } from '../../../../src/model/action.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { NodeUnits, Observation, UnitFacts, UnitSettings } from '../../../../src/model/observation.ts';
import { expectedTargets, stepByName } from '../../../../src/model/topology/graph.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  makeUnit,
  nodeName,
  START_MS,
  type World,
  withObservations,
  worldWithNodes,
} from '../../diagnose/world.ts';
import { IDLE_NODE } from '../world.ts';

export const STOPPED = { active: 'inactive', sub: 'dead', inactiveEnterMs: 1 } as const;
export const FAILED = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 } as const;

/** The settings of a unit, by the names that `systemctl show` prints. */
export const settingsOf = (
  name: string,
  values: Readonly<Record<string, readonly string[]>> = {},
  facts: Partial<UnitSettings> = {},
): UnitSettings => ({
  unit: name,
  load: 'loaded',
  isActive: true,
  values: new Map(Object.entries(values)),
  ...facts,
});

export type Setup = {
  /** The fields of each service in a topology file, by its name. There is one service `app` by default. */
  readonly services?: Readonly<Record<string, object>>;
  /** The fields of each boot step in a topology file, by its name. */
  readonly steps?: Readonly<Record<string, object>>;
  /** Further facts in the snapshot of every node. */
  readonly snapshot?: Partial<NodeUnits>;
  /** Two by default. */
  readonly nodes?: number;
  /** The nodes of the services that do not run on all. */
  readonly placements?: Readonly<Record<string, readonly string[]>>;
  /** By instance, such as `app@node01`. All other units run and are enabled. */
  readonly units?: Readonly<Record<string, Partial<UnitFacts>>>;
  /** The settings on every node. The services' units have none unless they are listed. */
  readonly settings?: readonly UnitSettings[];
  readonly responses?: CheckResponder;
  readonly observations?: readonly Observation[];
};

const placed = (world: World, { placements }: Setup): World => {
  if (placements === undefined) return world;
  const nodes = world.inventory.nodes.map((node) => ({
    ...node,
    services: node.services.filter((name) => placements[name]?.includes(node.name) ?? true),
  }));
  const inventory = { ...world.inventory, nodes };
  const targets = expectedTargets(world.topology, inventory);
  return { ...world, inventory, targets, facts: emptyFacts(targets, nodes, START_MS) };
};

/** Returns the facts after a few polls, with ssh up and one systemd snapshot on every node. */
export const smallWorld = (setup: Setup = {}): World => {
  const {
    services = { app: {} },
    nodes = 2,
    units = {},
    settings = [],
    responses,
    observations = [],
  } = setup;
  const serviceDefinitions = Object.entries(services).map(([name, fields]) => ({
    name,
    unit: `${name}.service`,
    ...fields,
  }));
  const steps = Object.entries(setup.steps ?? {}).map(([name, fields]) => ({
    name,
    title: name,
    unit: `${name}.service`,
    ...fields,
  }));
  const firstBoot = { steps, ready: { unit: 'multi-user.target', title: 'Ready' } };
  const definitions = [...serviceDefinitions, ...steps];
  const topology = topologyFromYaml(
    JSON.stringify({ name: 'small', services: serviceDefinitions, firstBoot }),
  );
  let world = afterPolls(
    afterPolls(placed(worldWithNodes(nodes, undefined, topology), setup), 1),
    3,
    responses,
  );
  for (let index = 1; index <= nodes; index += 1) {
    const node = nodeName(index);
    const facts = definitions.map((service) =>
      makeUnit(service.name, {
        unit: service.unit,
        unitFile: 'enabled',
        invocation: 'first',
        canReload: true,
        ...units[`${service.name}@${node}`],
      }),
    );
    world = withObservations(world, [
      {
        kind: 'units',
        node,
        snapshot: { atMs: world.nowMs, bootId: 'first', units: facts, ...setup.snapshot },
      },
      { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
      {
        kind: 'unitSettings',
        node,
        response: [
          ...definitions.flatMap(({ unit }) =>
            settings.some((one) => one.unit === unit) ? [] : settingsOf(unit),
          ),
          ...settings,
        ],
      },
      {
        kind: 'shutdown',
        node,
        response: IDLE_NODE,
      },
    ]);
  }
  return withObservations(world, observations);
};

/** Returns the evaluated cluster of `smallWorld`. */
export const smallCluster = (setup: Setup = {}): Cluster => evaluateWorld(smallWorld(setup));

/** Plans the verb for a target such as `app@node01` or `node01`. */
export const planOn = (
  cluster: Cluster,
  verb: Verb,
  name = 'app@node01',
  overrides: Partial<PlanInput> = {},
): Plan => {
  const [serviceOrNode = '', node] = name.split('@');
  const targetOn = (node: string): ActionTarget =>
    stepByName(cluster.topology, serviceOrNode)
      ? { kind: 'step', step: serviceOrNode, node }
      : { kind: 'instance', service: serviceOrNode, node };
  const target: ActionTarget = node === undefined ? { kind: 'node', node: serviceOrNode } : targetOn(node);
  return planAction({ cluster, verb, target, sudo: false, ...overrides });
};

/** The record that this operator has stopped a run of the service on the node with plasmatop. */
export const ownStopOf = (node: string, service = 'app', invocation = 'first'): Observation => ({
  kind: 'ownStops',
  node,
  response: [
    {
      target: { kind: 'instance', service, node },
      by: 'ops',
      untilMs: 0,
      runs: new Map([[`${service}.service`, invocation]]),
    },
  ],
});
