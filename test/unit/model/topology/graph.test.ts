/** Checks the dependencies between services: known answers for PlasmaCloud, and properties of any topology. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import type { ClusterNode, Inventory } from '../../../../src/model/inventory.ts';
import {
  allHardDependencies,
  type DependencyNode,
  dependenciesOf,
  dependencyForest,
  dependentsOf,
  expectedTargets,
  isHardDependency,
  requiredBy,
  serviceByName,
  serviceByUnit,
  stepByName,
} from '../../../../src/model/topology/graph.ts';
import type { Service, Topology } from '../../../../src/model/topology.ts';

const plasmacloud = builtinTopology();

const service = (name: string, requires: readonly string[], wants: readonly string[]): Service => ({
  name,
  title: name,
  level: 1,
  purpose: 'x',
  critical: { value: false },
  unit: `${name}.service`,
  type: 'notify',
  after: [],
  needs: [],
  requires: requires.map((other) => `${other}.service`),
  wants: wants.map((other) => `${other}.service`),
  ports: [],
  startMs: 1000,
  checks: [{ kind: 'tcp', id: 'port', port: 80 }],
  impact: [],
  mitigations: [],
});

const topologyOf = (services: readonly Service[]): Topology => ({ ...plasmacloud, services });

/** Up to twelve services; with `acyclic`, each depends on earlier ones only, and the list is then shuffled. */
const topologies = (acyclic: boolean): fc.Arbitrary<Topology> =>
  fc
    .integer({ min: 1, max: 12 })
    .chain((count) => {
      const names = Array.from({ length: count }, (_, index) => `s${index}`);
      return fc.tuple(
        ...names.map((name, index) => {
          const others = acyclic ? names.slice(0, index) : names.filter((other) => other !== name);
          return fc
            .tuple(
              fc.subarray(others, { maxLength: Math.min(3, others.length) }),
              fc.subarray(others, { maxLength: Math.min(3, others.length) }),
            )
            .map(([requires, wants]) => service(name, requires, wants));
        }),
      );
    })
    .chain((services) => fc.shuffledSubarray(services, { minLength: services.length }))
    .map(topologyOf);

const flatten = (
  nodes: readonly DependencyNode[],
  parent?: string,
  depth = 0,
): { readonly node: DependencyNode; readonly parent: string | undefined; readonly depth: number }[] =>
  nodes.flatMap((node) => [{ node, parent, depth }, ...flatten(node.children, node.service, depth + 1)]);

describe('the PlasmaCloud topology', () => {
  it('services and boot steps can be looked up by name and by unit', () => {
    expect(serviceByName(plasmacloud, 'iam')?.title).toBe('IAM');
    expect(serviceByUnit(plasmacloud, 'iam.service')?.title).toBe('IAM');
    expect(serviceByName(plasmacloud, 'nope')).toBeUndefined();
    expect(serviceByUnit(plasmacloud, 'iam')).toBeUndefined();
    expect(stepByName(plasmacloud, 'iam-initial-setup.service')?.name).toBe('iam-initial-setup');
    expect(stepByName(plasmacloud, 'iam-initial-setup')?.unit).toBe('iam-initial-setup.service');
  });

  it.each([
    [
      'chainfire.service',
      [
        'flaredb.service',
        'chainfire-cluster-join.service',
        'iam.service',
        'flaredb-cluster-join.service',
        'iam-initial-setup.service',
      ],
    ],
    ['flaredb.service', ['iam.service', 'flaredb-cluster-join.service', 'iam-initial-setup.service']],
    ['chainfire-cluster-join.service', ['flaredb-cluster-join.service']],
    ['iam.service', ['iam-initial-setup.service']],
    ['novanet.service', []],
    ['unheard-of.service', []],
  ])(
    'requiredBy lists the PlasmaCloud units that require a given unit, nearest first: %s',
    (unit, expected) => {
      expect(requiredBy(plasmacloud, unit)).toEqual(expected);
    },
  );

  it('the PlasmaCloud topology lists the dependencies and dependents of its services', () => {
    expect(dependenciesOf(plasmacloud, 'flaredb')).toEqual([{ service: 'chainfire', by: 'requires' }]);
    expect(dependenciesOf(plasmacloud, 'plasmavmc')).toEqual([
      { service: 'chainfire', by: 'wants' },
      { service: 'iam', by: 'wants' },
    ]);
    expect(dependenciesOf(plasmacloud, 'nope')).toEqual([]);
    expect(dependentsOf(plasmacloud, 'novanet')).toEqual([{ service: 'k8shost', by: 'wants' }]);
    expect(allHardDependencies(plasmacloud, 'iam')).toEqual(['flaredb', 'chainfire']);
    expect(allHardDependencies(plasmacloud, 'k8shost')).toEqual([]);
  });

  it('the PlasmaCloud topology forms a single dependency tree with chainfire at the root', () => {
    const draw = (nodes: readonly DependencyNode[], indent = ''): string[] =>
      nodes.flatMap((node) => [
        `${indent}${node.service}${node.edge === undefined ? '' : ` (${node.edge})`}`,
        ...draw(node.children, `${indent}  `),
      ]);
    expect(draw(dependencyForest(plasmacloud))).toEqual([
      'chainfire',
      '  flaredb (requires)',
      '    iam (requires)',
      '      plasmavmc (wants)',
      '  novanet (wants)',
      '    k8shost (wants)',
      '  flashdns (wants)',
      '  fiberlb (wants)',
      '  lightningstor (wants)',
    ]);
  });
});

describe('any topology', () => {
  it('in any topology, requiredBy lists exactly the services that require a given unit directly or transitively', async () => {
    await fc.assert(
      fc.property(topologies(false), (topology) => {
        for (const { name, unit } of topology.services) {
          const expectedUnits = topology.services
            .filter(
              (other) => other.name !== name && allHardDependencies(topology, other.name).includes(name),
            )
            .map((other) => other.unit);
          const requiringUnits = requiredBy(topology, unit).filter(
            (other) => serviceByUnit(topology, other) !== undefined,
          );
          expect(requiringUnits.toSorted()).toEqual(expectedUnits.toSorted());
          expect(new Set(requiringUnits).size).toBe(requiringUnits.length);
        }
      }),
    );
  });

  it('in any acyclic topology, requiredBy lists each indirect dependent after a unit that the dependent requires', async () => {
    await fc.assert(
      fc.property(topologies(true), (topology) => {
        for (const { unit } of topology.services) {
          const listedUnits = [unit];
          for (const other of requiredBy(topology, unit)) {
            const requires = [...topology.services, ...topology.firstBoot.steps].find(
              (candidate) => candidate.unit === other,
            )?.requires;
            expect(requires?.some((required) => listedUnits.includes(required))).toBe(true);
            listedUnits.push(other);
          }
        }
      }),
    );
  });

  it('in any topology, A is a dependent of B exactly when B is a dependency of A', async () => {
    await fc.assert(
      fc.property(topologies(false), (topology) => {
        const edges = (neighboursOf: typeof dependenciesOf, isReversed: boolean): string[] =>
          topology.services
            .flatMap(({ name }) =>
              neighboursOf(topology, name).map(
                (other) =>
                  `${isReversed ? other.service : name}>${isReversed ? name : other.service} ${other.by}`,
              ),
            )
            .toSorted();
        expect(edges(dependentsOf, true)).toEqual(edges(dependenciesOf, false));
      }),
    );
  });

  it('the dependency tree of any topology contains every service once and every dependency, even with cycles', async () => {
    await fc.assert(
      fc.property(topologies(false), (topology) => {
        const treeNodes = flatten(dependencyForest(topology));
        expect(treeNodes.map(({ node }) => node.service).toSorted()).toEqual(
          topology.services.map(({ name }) => name).toSorted(),
        );
        for (const { node, parent } of treeNodes) {
          if (parent !== undefined)
            expect(dependenciesOf(topology, node.service)).toContainEqual({ service: parent, by: node.edge });
        }
      }),
    );
  });

  it('the tree of an acyclic topology places each service below its strongest dependency, and below the deepest dependency in a tie', async () => {
    await fc.assert(
      fc.property(topologies(true), (topology) => {
        const treeNodes = flatten(dependencyForest(topology));
        const depthOf = (name: string): number =>
          treeNodes.find(({ node }) => node.service === name)?.depth ?? -1;
        for (const { node, parent, depth } of treeNodes) {
          if (parent === undefined) expect(dependenciesOf(topology, node.service)).toEqual([]);
          const dependencies = dependenciesOf(topology, node.service);
          const rivals = dependencies.filter((other) => other.by === node.edge);
          for (const rival of rivals) expect(depthOf(rival.service)).toBeLessThanOrEqual(depth - 1);
          if (node.edge === 'wants') expect(dependencies.some(isHardDependency)).toBe(false);
        }
      }),
    );
  });
});

describe('the checks of an inventory', () => {
  const node = (name: string, more: Partial<ClusterNode> = {}): ClusterNode => ({
    name,
    address: `${name}.example`,
    services: plasmacloud.services.map((entry) => entry.name),
    ports: new Map(),
    tags: [],
    ...more,
  });
  const inventory = (...nodes: readonly ClusterNode[]): Inventory => ({ cluster: 'test', nodes });

  it('each PlasmaCloud node gets two checks for FlashDNS and one check for every other service', () => {
    const targets = expectedTargets(plasmacloud, inventory(node('n1'), node('n2')));
    expect(targets).toHaveLength(20);
    expect(targets.filter(({ node: name }) => name === 'n2').map(({ id }) => id)).toEqual([
      'chainfire@n2#health',
      'flaredb@n2#health',
      'iam@n2#health',
      'plasmavmc@n2#health',
      'novanet@n2#health',
      'flashdns@n2#dns',
      'flashdns@n2#https',
      'fiberlb@n2#health',
      'lightningstor@n2#health',
      'k8shost@n2#health',
    ]);
  });

  it('checks use the ports and the server name that the node sets', () => {
    const [target] = expectedTargets(
      plasmacloud,
      inventory(
        node('n1', { services: ['chainfire'], ports: new Map([[2379, 21_379]]), serverName: 'n1.cert' }),
      ),
    );
    expect(target).toMatchObject({
      instance: 'chainfire@n1',
      host: 'n1.example',
      port: 21_379,
      serverName: 'n1.cert',
      spec: { port: 2379 },
    });
  });

  it('checks run over ssh if the node sets "via: ssh" or the check sets a host', () => {
    const [iam] = expectedTargets(plasmacloud, inventory(node('n1', { services: ['iam'], via: 'ssh' })));
    expect(iam).toMatchObject({ host: 'n1.example', via: 'ssh', serverName: 'n1.example' });
    const topologyWithHost = (host: string): Topology => ({
      ...plasmacloud,
      services: plasmacloud.services.map((one) => ({
        ...one,
        checks: one.checks.map((check) => ({ ...check, host })),
      })),
    });
    const hostOf = (host: string) =>
      expectedTargets(topologyWithHost(host), inventory(node('n1', { services: ['iam'] })))[0];
    expect(hostOf('127.0.0.1')).toMatchObject({ host: '127.0.0.1', via: 'ssh' });
    expect(hostOf('{address}')).toMatchObject({ host: 'n1.example', via: 'ssh' });
  });

  it('checks use the default port, and the node address as server name, if the node sets neither', () => {
    const [target] = expectedTargets(plasmacloud, inventory(node('n1', { services: ['iam'] })));
    expect(target).toMatchObject({ host: 'n1.example', port: 8080, serverName: 'n1.example' });
  });

  it('each check of each service on each node gets a unique id', async () => {
    const names = plasmacloud.services.map((entry) => entry.name);
    await fc.assert(
      fc.property(fc.array(fc.subarray(names), { maxLength: 6 }), (choices) => {
        const nodes = choices.map((services, index) => node(`n${index}`, { services }));
        const targets = expectedTargets(plasmacloud, inventory(...nodes));
        const expected = nodes.flatMap((entry) =>
          plasmacloud.services
            .filter(({ name }) => entry.services.includes(name))
            .flatMap(({ name, checks }) => checks.map(({ id }) => `${name}@${entry.name}#${id}`)),
        );
        expect(targets.map(({ id }) => id)).toEqual(expected);
        expect(new Set(expected).size).toBe(expected.length);
      }),
    );
  });
});
