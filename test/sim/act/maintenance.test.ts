/**
 * Tests which cluster a `plasmatop maintenance` window applies to, and its effect on `status`. The whole program runs
 * against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { simulate } from '../harness/simulated.ts';

/** Returns a function that runs `maintenance` for each of two clusters, which differ only in their addresses. */
const twoClusters = () => {
  const { configure, run } = simulate();
  const maintenanceCommandFor =
    (subnet: string) =>
    (...args: string[]) => {
      const nodes = ['web', 'db'].map((name, index) => ({
        name,
        address: `${subnet}.${index + 1}`,
        tags: [`rack${index}`],
      }));
      configure({ cluster: undefined, nodes });
      return run('maintenance', ...args);
    };
  return { staging: maintenanceCommandFor('192.0.2'), production: maintenanceCommandFor('198.51.100') };
};

it('a maintenance window applies only to the cluster that it was added to', async () => {
  const { staging, production } = twoClusters();
  await staging('add', 'web');
  expect((await staging('list')).stdout).toMatch(/^web +active/u);
  expect((await production('list')).stdout).toBe('');
});

it('a maintenance window that was added by tag can be removed by the same tag', async () => {
  const { staging } = twoClusters();
  await staging('add', '@rack0', 'db');
  expect(await staging('remove', '@rack0')).toMatchObject({ exitCode: 0, stdout: 'web: maintenance ended' });
  expect((await staging('list')).stdout).toMatch(/^db +active[^\n]*$/u);
  expect((await staging('remove', '@rack0')).stderr).toContain('there is no maintenance on @rack0');
});

it('status exits with 0 while the only stopped instance is in maintenance, and with 1 afterwards', async () => {
  const { run, onNode } = simulate();
  await onNode('node02', 'sudo systemctl stop fiberlb');
  await run('maintenance', 'add', 'fiberlb@node02');
  expect((await run('status')).exitCode).toBe(0);
  await run('maintenance', 'remove', 'fiberlb@node02');
  expect((await run('status')).exitCode).toBe(1);
});
