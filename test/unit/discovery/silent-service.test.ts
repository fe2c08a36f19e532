/** Tests the checks that are chosen for known software that listens, but gives no answer. */
import { expect, it } from 'vitest';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import type { Prober } from '../../../src/observe/checks/prober.ts';
import { known } from '../../helpers/known.ts';
import { fail } from '../diagnose/world.ts';
import { shop } from './shop.ts';

const checksOfSilent = async (software: string, port: number) => {
  const [model] = draftOf(shop()).services;
  if (model === undefined) throw new Error('the shop has no service');
  const ports = new Map([['node01', [port]]]);
  const service = { ...model, software: known(software), ports, localPorts: [], peerPorts: [] };
  const silence = { ...fail(0, 'timeout'), phases: { connectMs: 1, totalMs: 2000 } };
  const prober: Prober = {
    probe: async () => silence,
    close: async () => undefined,
  };
  const at = { node: 'node01', host: '192.0.2.1' };
  return (await chooseChecks(service, at, prober, new AbortController().signal)).map(({ check }) => check);
};

it('does not move the check of a plugin to a port of another protocol', async () => {
  const checks = await checksOfSilent('rabbitmq-server', 5672);
  expect(checks).not.toContainEqual(expect.objectContaining({ kind: 'http', port: 5672 }));
});

it('moves the usual check to the port on which the software listens', async () => {
  expect(await checksOfSilent('redis-server', 7000)).toContainEqual(
    expect.objectContaining({ kind: 'line', port: 7000 }),
  );
});
