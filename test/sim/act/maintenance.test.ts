/** `plasmatop maintenance`, with an audit file that several clusters share. No node is asked. */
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
  expect((await staging('list')).stdout).toMatch(/^web +holds/u);
  expect((await production('list')).stdout).toBe('');
});

it('is removed by the tag that it was added by', async () => {
  const { staging } = clusters();
  await staging('add', '@rack0', 'db');
  expect(await staging('remove', '@rack0')).toMatchObject({ exitCode: 0, stdout: 'web: maintenance ended' });
  expect((await staging('list')).stdout).toMatch(/^db +holds[^\n]*$/u);
  expect((await staging('remove', '@rack0')).stderr).toContain('there is no maintenance on @rack0');
});
