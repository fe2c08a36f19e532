/** Tests that explain describes a stop with the same text and figures as the console's what-if view. */
import { describe, expect, it } from 'vitest';
import { stopOverview, stopSection } from '../../../../src/commands/explain/stop.ts';
import { layOut } from '../../../../src/commands/explain/text.ts';
import { explainAll, explainService } from '../../../../src/commands/explain/topology.ts';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { allHealthy, plainInventory } from '../../../../src/diagnose/what-if/all-well.ts';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import type { Inventory } from '../../../../src/model/inventory.ts';
import { serviceByName } from '../../../../src/model/topology/graph.ts';

const topology = builtinTopology();
const three = plainInventory(topology, 3);

const flat = (lines: readonly string[]): string => lines.join(' ').replace(/\s+/gu, ' ');
const explained = (name: string, inventory: Inventory = three): string => {
  const service = serviceByName(topology, name);
  if (service === undefined) throw new Error(`no ${name}`);
  return flat(layOut(stopSection(topology, inventory, service), 80));
};

describe('the effect of a stop', () => {
  it('includes the stop order, remaining services, votes and risks for a quorum member', () => {
    const text = explained('chainfire');
    expect(text).toContain('with everything else healthy on 3 nodes');
    expect(text).toContain('on one node Safe: quorum stays 2 of 3, no user impact.');
    expect(text).toContain(
      'stops iam-initial-setup, flaredb-cluster-join, chainfire-cluster-join, iam, flaredb, chainfire; in this order',
    );
    expect(text).toMatch(/stay up plasmavmc, .*k8shost/u);
    expect(text).toContain('later the other 5 stay down if only chainfire is started');
    expect(text).toContain('chainfire 2 of 3 votes, 2 needed: holds; flaredb 2 of 3 votes, 2 needed: holds');
    expect(text).toContain('If it leads, the others elect.');
    expect(text).toMatch(/at risk Cluster operations, .*New VMs/u);
    expect(text).toContain("everywhere Breaks Chainfire's quorum: 0 of 3.");
    expect(text).toContain('lost Cluster operations, Configuration updates, New VMs, API logins, Metrics');
  });

  it('is limited to the service itself when no other service requires it', () => {
    const text = explained('novanet');
    expect(text).toContain('stops novanet ');
    expect(text).not.toContain('in this order');
    expect(text).not.toContain('quorum');
    expect(text).not.toContain('later');
  });

  it.each(topology.services.map(({ name }) => name))(
    'has the same sentences as the console for %s',
    (service) => {
      const input = allHealthy(topology, three);
      const text = explained(service);
      expect(text).toContain(whatIf(input, { kind: 'instance', service, node: 'node01' }).sentence);
      expect(text).toContain(whatIf(input, { kind: 'service', service }).sentence);
    },
  );

  it('depends on the number of nodes', () => {
    expect(explained('chainfire', plainInventory(topology, 5))).toContain('quorum stays 4 of 5');
    const alone = explained('chainfire', plainInventory(topology, 1));
    expect(alone).toContain("on node01 Breaks Chainfire's quorum: 0 of 1.");
    expect(alone).not.toContain('everywhere');
  });

  it('is shown for the node with the largest effect when the nodes run different services', () => {
    const inventory: Inventory = {
      ...three,
      nodes: three.nodes.map((node, index) => ({
        ...node,
        services: index === 1 ? node.services : node.services.filter((name) => name !== 'iam'),
      })),
    };
    const text = explained('flaredb', inventory);
    expect(text).toContain('on node02 ');
    expect(text).toContain('API logins would fail');
  });

  it('is empty for a service that runs nowhere', () => {
    const without: Inventory = {
      ...three,
      nodes: three.nodes.map((node) => ({ ...node, services: ['chainfire'] })),
    };
    expect(explained('iam', without)).toBe('');
    expect(flat(layOut(stopOverview(topology, without), 80))).not.toContain('IAM');
  });
});

describe('explain with nodes', () => {
  const texts = [1, 3, 25].flatMap((count) => {
    const inventory = plainInventory(topology, count);
    return [true, false].flatMap((ascii) => [
      explainAll(topology, { inventory, ascii }),
      ...topology.services.map(({ name }) => explainService(topology, name, { inventory, ascii }) ?? ''),
    ]);
  });

  it('fits 80 columns, without trailing spaces', () => {
    for (const line of texts.flatMap((text) => text.split('\n'))) {
      expect(line.length).toBeLessThanOrEqual(80);
      expect(line).toBe(line.trimEnd());
    }
  });

  it('has a sentence for each service, on one node and everywhere', () => {
    const text = explainAll(topology, { inventory: three });
    expect(text).toContain('If one stops on one node, with everything else healthy on 3 nodes');
    expect(flat(text.split('\n'))).toContain(
      "chainfire Breaks Chainfire's quorum: 0 of 3. New VMs, API logins and metrics would fail.",
    );
    expect(flat(text.split('\n'))).toContain('iam Safe: 2 of 3 IAM stay, no user impact.');
  });

  it('uses only ASCII characters when asked', () => {
    for (const name of topology.services.map((service) => service.name)) {
      const text = explainService(topology, name, { inventory: three, ascii: true }) ?? '';
      expect(text).toMatch(/^[\x20-\x7e\n]+$/u);
      expect(text).not.toContain('?');
    }
  });
});
