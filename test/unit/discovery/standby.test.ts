/**
 * Tests the impact reported for two discovered PostgreSQL servers. Without a login, a read-only standby responds
 * like its primary, so the remaining server cannot be assumed to take over.
 */
import { expect, it } from 'vitest';
import { whatIf } from '../../../src/diagnose/what-if/what-if.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { topologyText } from '../../../src/discovery/render-yaml.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { knownSoftwareNamed } from '../../helpers/known-software.ts';
import { topologyFromYaml } from '../diagnose/shop.ts';
import { afterPolls, evaluateWorld, refuseConnections, worldWithNodes } from '../diagnose/world.ts';
import { recordedShopNodes } from './shop.ts';

const nodes = recordedShopNodes((text) => text.replaceAll('patroni', 'postgresql'))
  .slice(0, 2)
  .map((node) => ({ ...node, units: node.units.filter(({ unit }) => unit.startsWith('postgresql')) }));
const checks = knownSoftwareNamed('postgresql')
  .checks.slice(0, 1)
  .map((check) => ({ check, source: 'answers' }));
const discovery = { draft: draftOf(nodes), checks: new Map([['postgresql', checks]]), nodes, silent: [] };

it.each([
  ['discovered at run time', toDiscoveredTopology(discovery).topology],
  ['written by discover', topologyFromYaml(topologyText(discovery, 'shop'))],
])(
  'reports the user impact as unknown if one of two PostgreSQL servers fails (topology %s)',
  (_, topology) => {
    const healthy = afterPolls(worldWithNodes(2, undefined, topology), 3);
    const { sentence } = whatIf(evaluateWorld(healthy), {
      kind: 'instance',
      service: 'postgresql',
      node: 'node01',
    });
    const { headline } = evaluateWorld(afterPolls(healthy, 3, refuseConnections('postgresql@node01')));
    expect(headline.cause).toMatch(/postgresql.*node01/iu);
    expect(sentence).toMatch(/the impact on users is not known/iu);
    expect(JSON.stringify([headline, sentence])).not.toMatch(/no user impact/iu);
  },
);
