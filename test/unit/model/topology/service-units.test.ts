/** Tests unit patterns such as `worker@*.service`, which stand for all instances of a systemd template. */
import { describe, expect, it } from 'vitest';
import { expandUnitPatterns, matchesUnitPattern } from '../../../../src/model/topology/service-units.ts';
import { makeUnit } from '../../diagnose/world.ts';

describe('the unit pattern worker@*.service', () => {
  it.each(['worker@1.service', 'worker@a\\x2db.service', 'worker@mail:2.service'])(
    'the pattern worker@*.service matches an instance of the template: %s',
    (name) => {
      expect(matchesUnitPattern('worker@*.service', name)).toBe(true);
    },
  );

  it.each([
    ...['worker@.service', 'worker.service', 'worker@1.socket', 'coworker@1.service', 'worker@1.service;id'],
    ...['worker@$(id).service', 'worker@1 2.service', 'worker@*.service.service', 'worker@1\n.service'],
    `worker@${'1'.repeat(250)}.service`,
  ])('the pattern worker@*.service does not match other units or malformed names: %j', (name) => {
    expect(matchesUnitPattern('worker@*.service', name)).toBe(false);
  });

  it('the pattern worker@*.service expands to the matching units of a node in numeric order', () => {
    const units = ['worker@10', 'db', 'worker@9'].map((name) => makeUnit(`${name}.service`));
    expect(expandUnitPatterns(['worker@*.service', 'a.service'], { units })).toEqual([
      ...['worker@9.service', 'worker@10.service', 'a.service'],
    ]);
  });

  it('the pattern worker@*.service is left unexpanded if no unit matches', () => {
    expect(expandUnitPatterns(['worker@*.service'], { units: [] })).toEqual(['worker@*.service']);
  });
});
