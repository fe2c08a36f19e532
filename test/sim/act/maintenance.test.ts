/** Tests `plasmatop maintenance`: which cluster it holds for, and what it does to `status`. */
import { expect, it } from 'vitest';
import { simulate } from '../harness/simulated.ts';

const clusters = () => {
  const { configure, run } = simulate();
  const cluster =
    (net: string) =>
    (...words: string[]) => {
      const nodes = ['web', 'db'].map((name, at) => ({
        name,
        address: `${net}.${at + 1}`,
        tags: [`rack${at}`],
      }));
      configure({ cluster: undefined, nodes });
      return run('maintenance', ...words);
    };
  return { staging: cluster('192.0.2'), production: cluster('198.51.100') };
};

it('holds only for the cluster that it was added to', async () => {
  const { staging, production } = clusters();
  await staging('add', 'web');
  expect((await staging('list')).stdout).toMatch(/^web +active/u);
  expect((await production('list')).stdout).toBe('');
});

it('is removed by the tag that it was added by', async () => {
  const { staging } = clusters();
  await staging('add', '@rack0', 'db');
  expect(await staging('remove', '@rack0')).toMatchObject({ exitCode: 0, stdout: 'web: maintenance ended' });
  expect((await staging('list')).stdout).toMatch(/^db +active[^\n]*$/u);
  expect((await staging('remove', '@rack0')).stderr).toContain('there is no maintenance on @rack0');
});

it('lets status exit with 0 while all that is down is in maintenance, and no longer afterwards', async () => {
  const { run, onNode } = simulate();
  await onNode('node02', 'sudo systemctl stop fiberlb');
  await run('maintenance', 'add', 'fiberlb@node02');
  expect((await run('status')).exitCode).toBe(0);
  await run('maintenance', 'remove', 'fiberlb@node02');
  expect((await run('status')).exitCode).toBe(1);
});
