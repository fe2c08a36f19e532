/** Builders of check targets on loopback for the probe tests. */
import type { Check } from '../../../../src/model/checks/kinds.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { CheckSpec, ScheduleOverrides } from '../../../../src/model/topology.ts';

type SpecOf<K extends CheckSpec['kind']> = Extract<CheckSpec, { kind: K }>;

export const jsonSpec = (spec: Partial<Check<'http'> & ScheduleOverrides> = {}): Check<'http'> => ({
  kind: 'https',
  json: true,
  id: 'health',
  port: 2379,
  path: '/health',
  status: [200],
  fields: [{ name: 'status', role: 'status', equals: 'healthy' }],
  ...spec,
});

export const textSpec = (spec: Partial<Check<'http'> & ScheduleOverrides> = {}): Check<'http'> => ({
  kind: 'https',
  text: 'ok',
  fields: [],
  id: 'healthz',
  port: 10250,
  path: '/healthz',
  status: [200],
  ...spec,
});

export const dnsSpec = (spec: Partial<SpecOf<'dns'>> = {}): SpecOf<'dns'> => ({
  kind: 'dns',
  id: 'dns',
  port: 53,
  query: 'health.local',
  type: 'A',
  address: '127.0.0.1',
  ...spec,
});

export const loopbackTarget = (
  port: number,
  spec: CheckSpec,
  overrides: Partial<CheckTarget> = {},
): CheckTarget => ({
  id: `svc@node01#${spec.id}`,
  instance: 'svc@node01',
  service: 'svc',
  node: 'node01',
  spec,
  host: '127.0.0.1',
  port,
  serverName: overrides.host ?? '127.0.0.1',
  ...overrides,
});
