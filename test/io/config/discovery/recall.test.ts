/** What `status` takes over from a healthy run shortly before, over a real ssh. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { ChosenCheck } from '../../../../src/config/discovery/choose-checks.ts';
import { describe } from '../../../../src/config/discovery/describe.ts';
import { draftOf } from '../../../../src/config/discovery/draft.ts';
import { recall } from '../../../../src/config/discovery/recall.ts';
import type { DiscoveryResult } from '../../../../src/config/discovery/write-files.ts';
import { linksTo } from '../../../helpers/open-links.ts';
import { answer, startSshServer } from '../../../helpers/ssh-server.ts';
import { shop } from '../../../unit/config/discovery/shop.ts';

const found = (more: Partial<ChosenCheck> = {}): DiscoveryResult => {
  const nodes = shop();
  const draft = draftOf(nodes);
  const checks = draft.services.map(({ name, ports }): [string, ChosenCheck[]] => {
    const [port] = [...ports.values()].flat();
    return [name, port ? [{ check: { id: 'port', kind: 'http', port }, source: 'it listens', ...more }] : []];
  });
  return { draft, nodes, checks: new Map(checks), silent: [] };
};

const USUAL = {
  links: '/run/systemd/units/invocation:etcd.service 1',
  units: 'etcd.service loaded active running',
  open: 'LISTEN 0 9 *:2379 *:*',
};

const cluster = async () => {
  const node = { ...USUAL };
  const server = await startSshServer({
    exec: (command, channel) =>
      command.startsWith('sh ')
        ? answer(channel, 126, '')
        : answer(
            channel,
            0,
            `plasmatop:links\n${node.links}\nplasmatop:units\n${node.units}\nplasmatop:open\n${node.open}\nplasmatop:end\n`,
          ),
  });
  const home = mkdtempSync(join(tmpdir(), 'pt-recall-'));
  onTestFinished(async () => {
    await server.close();
    rmSync(home, { recursive: true });
  });
  const { links } = linksTo(server.configFile);
  const begin = (changes = {}) =>
    recall({
      ...{ nodes: ['node01'], link: links.link, settings: 'usual', hasSecrets: false, nowMs: 0 },
      environment: { env: { XDG_STATE_HOME: home }, cwd: home, home },
      signal: new AbortController().signal,
      ...changes,
    });
  /** `discovered` only where it holds. */
  const run = async (changes = {}) => {
    const recalled = await begin(changes);
    return { ...recalled, discovered: (await recalled.holds) ? recalled.discovered : undefined };
  };
  const folder = join(home, 'plasmatop', 'clusters');
  return { node, begin, run, file: () => join(folder, readdirSync(folder).join()) };
};

it('gives what was found, until it is forgotten', async () => {
  const { run } = await cluster();
  const first = await run();
  expect(first.discovered).toBeUndefined();
  await first.keep(found());
  const { topology, nodes } = describe(found());
  const second = await run();
  expect(second.discovered).toEqual({ topology, nodes: nodes.map(({ address: _, ...node }) => node) });
  second.forget();
  expect((await run()).discovered).toBeUndefined();
});

it('gives nothing once anything has changed', async () => {
  const { node, run, file } = await cluster();
  await (await run()).keep(found());
  for (const change of [
    { units: 'etcd.service loaded inactive dead' },
    { units: `${USUAL.units}\nnew.service loaded inactive dead` },
    { links: '/run/systemd/units/invocation:etcd.service 2' },
    { open: 'LISTEN 0 9 *:2479 *:*' },
  ]) {
    Object.assign(node, USUAL, change);
    expect((await run()).discovered).toBeUndefined();
  }
  Object.assign(node, USUAL);
  for (const change of [
    { nowMs: 3_600_000 },
    { nowMs: -1 },
    { settings: 'other' },
    { link: () => undefined },
  ])
    expect((await run(change)).discovered).toBeUndefined();
  expect((await run()).discovered).toBeDefined();

  const kept = readFileSync(file(), 'utf8');
  for (const text of [
    kept.replace(/"kind": ?"http",\s*"port": ?\d+/u, '"kind":"command","run":["uptime"]'),
    kept.slice(0, 99),
  ]) {
    writeFileSync(file(), text);
    expect((await run()).discovered).toBeUndefined();
  }
});

it('gives checks before the nodes have answered, unless one sends a secret', async () => {
  const { node, begin, run } = await cluster();
  await (await run()).keep(found());
  expect((await begin({ hasSecrets: true })).discovered).toBeDefined();
  node.open = 'LISTEN 0 9 *:2479 *:*';
  expect((await begin({ hasSecrets: true })).discovered).toBeUndefined();
  const early = await begin();
  expect(early.discovered).toBeDefined();
  expect(await early.holds).toBe(false);
});

it.each([{ isOff: true }, { isGuess: true }, { check: { id: 'port', kind: 'tcp', port: 1 } }] as const)(
  'keeps nothing with a check that %o',
  async (more) => {
    const { run } = await cluster();
    await (await run()).keep(found(more));
    expect((await run()).discovered).toBeUndefined();
  },
);
