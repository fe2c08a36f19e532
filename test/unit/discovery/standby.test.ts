/** Without a login, a hot standby of PostgreSQL answers as its primary does, but it takes no writes. */
import { expect, it } from 'vitest';
import { whatIf } from '../../../src/diagnose/what-if/what-if.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { topologyText } from '../../../src/discovery/render-yaml.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { known } from '../../helpers/known.ts';
import { topologyOf } from '../diagnose/shop.ts';
import { judged, rounds, silentOn, worldOf } from '../diagnose/world.ts';
import { shop } from './shop.ts';

const nodes = shop((text) => text.replaceAll('patroni', 'postgresql'))
  .slice(0, 2)
  .map((node) => ({ ...node, units: node.units.filter(({ unit }) => unit.startsWith('postgresql')) }));
const chosen = known('postgresql')
  .checks.slice(0, 1)
  .map((check) => ({ check, source: 'answers' }));
const found = { draft: draftOf(nodes), checks: new Map([['postgresql', chosen]]), nodes, silent: [] };

it.each([
  ['found', toDiscoveredTopology(found).topology],
  ['written by discover', topologyOf(topologyText(found, 'shop'))],
])('promises nothing if one of two PostgreSQL servers is left: %s', (_, topology) => {
  const well = rounds(worldOf(2, undefined, topology), 3);
  const { sentence } = whatIf(judged(well), { kind: 'instance', service: 'postgresql', node: 'node01' });
  const { headline } = judged(rounds(well, 3, silentOn('postgresql@node01')));
  expect(headline.cause).toMatch(/postgresql.*node01/iu);
  expect(sentence).toMatch(/the impact on users is not known/iu);
  expect(JSON.stringify([headline, sentence])).not.toMatch(/no user impact/iu);
});
