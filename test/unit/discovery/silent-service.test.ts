/** Tests the checks that are chosen for known software that listens, but gives no answer. */
import { expect, it } from 'vitest';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import type { Prober } from '../../../src/observe/checks/prober.ts';
import { knownSoftwareNamed } from '../../helpers/known-software.ts';
import { failingProbe } from '../diagnose/world.ts';
import { recordedShopNodes } from './shop.ts';

const checksWhenUnresponsive = async (software: string, port: number) => {
  const [templateService] = draftOf(recordedShopNodes()).services;
  if (templateService === undefined) throw new Error('the shop has no service');
  const ports = new Map([['node01', [port]]]);
  const service = {
    ...templateService,
    software: knownSoftwareNamed(software),
    ports,
    localPorts: [],
    peerPorts: [],
  };
  const timeoutResult = { ...failingProbe(0, 'timeout'), phases: { connectMs: 1, totalMs: 2000 } };
  const prober: Prober = {
    probe: async () => timeoutResult,
    close: async () => undefined,
  };
  const location = { node: 'node01', host: '192.0.2.1' };
  return (await chooseChecks(service, location, prober, new AbortController().signal)).map(
    ({ check }) => check,
  );
};

it('does not point the HTTP check of an unresponsive RabbitMQ at its AMQP port', async () => {
  const checks = await checksWhenUnresponsive('rabbitmq-server', 5672);
  expect(checks).not.toContainEqual(expect.objectContaining({ kind: 'http', port: 5672 }));
});

it('points the check of an unresponsive Redis at the non-default port on which it listens', async () => {
  expect(await checksWhenUnresponsive('redis-server', 7000)).toContainEqual(
    expect.objectContaining({ kind: 'line', port: 7000 }),
  );
});
