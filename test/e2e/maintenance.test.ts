/** `plasmatop maintenance`, with an audit file that several clusters share. No node is asked. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runInside } from './inside.ts';

const clusters = () => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-maintenance-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const cluster = (net: string) => {
    const file = join(directory, `${net}.yaml`);
    const nodes = ['web', 'db'].map((name, at) => ({
      name,
      address: `${net}.${at + 1}`,
      tags: [`rack${at}`],
    }));
    writeFileSync(file, JSON.stringify({ topology: 'plasmacloud', nodes, audit: { file: 'audit.jsonl' } }));
    return (...words: string[]) => runInside(['maintenance', ...words, '--config', file]);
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
