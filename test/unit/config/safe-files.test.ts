/**
 * Tests the ownership and permission checks on configuration files, and which settings need `plasmatop trust`. In a
 * temporary tree, `here` is the current folder. Passing `file` corresponds to --config.
 */
import { chmodSync, lchownSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { loadConfig } from '../../../src/config/load.ts';
import type { LoadOptions } from '../../../src/config/load-inputs.ts';
import { recordTrust } from '../../../src/config/trust.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';
import { createTestCa } from '../../helpers/tls.ts';

const client = await (await createTestCa()).issue();
/** The uid or gid of an unrelated account. */
const FOREIGN_ID = 54_321;
const isRoot = process.getuid?.() === 0;

let root = '';
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'plasmatop-safe-'));
  return () => rmSync(root, { recursive: true, force: true });
});

const pathOf = (name: string): string => join(root, name);
const write = (name: string, text: string): string => {
  mkdirSync(dirname(pathOf(name)), { recursive: true });
  writeFileSync(pathOf(name), text, { mode: 0o600 });
  return pathOf(name);
};
const environment = () => ({ env: {}, cwd: pathOf('here'), home: pathOf('home') });
const load = (overrides: Partial<LoadOptions> = {}) => loadConfig({ ...environment(), ...overrides });
/** Returns 'accepted', or the formatted problems. */
const loadOutcome = (overrides: Partial<LoadOptions> = {}): string => {
  const loaded = load(overrides);
  return loaded.ok ? 'accepted' : formatProblems(loaded.problems);
};
const writeConfig = (text: string): string => write('here/plasmatop.yaml', `nodes: [a]\n${text}\n`);
const topologyWithCheck = (check: string): string =>
  `name: t\nservices: [{ name: iam, unit: iam.service, checks: [{ id: c, port: 1, ${check} }] }]`;

describe.each([
  ['topology: ../files/referenced', topologyWithCheck('kind: tcp')],
  ['ssh: { config: ../files/referenced }', 'Port 22'],
  ['tls: { ca: ../files/referenced }', client.cert],
  ['tls: { cert: cert.pem, key: ../files/referenced }', client.key],
  ['services: { iam: { headers: ../files/referenced } }', 'A: b'],
  ['services: { iam: { ca: ../files/referenced } }', client.cert],
  ['prometheus: { url: "http://a", headers: ../files/referenced }', 'A: b'],
  ['notify: { command: [../files/referenced] }', '#!/bin/sh'],
])('the file referenced by %s', (setting, text) => {
  let file = '';
  beforeEach(() => {
    file = writeConfig(setting);
    write('here/cert.pem', client.cert);
    write('files/referenced', text);
  });

  it('a world-writable file referenced by the configuration is refused', () => {
    expect(loadOutcome({ file })).toBe('accepted');
    chmodSync(pathOf('files/referenced'), 0o602);
    expect(loadOutcome({ file })).toContain('"../files/referenced" is not used: everybody may write to it');
  });

  it('a referenced file in a world-writable folder is refused, unless the folder is sticky', () => {
    chmodSync(pathOf('files'), 0o777);
    expect(loadOutcome({ file })).toContain(`remedy: chmod o-w ${pathOf('files')}`);
    chmodSync(pathOf('files'), 0o1777);
    expect(loadOutcome({ file })).toBe('accepted');
  });

  it.runIf(isRoot)(
    'a referenced file of another user is refused, unless that user owns the --config file',
    () => {
      lchownSync(pathOf('files/referenced'), FOREIGN_ID, 0);
      expect(loadOutcome({ file })).toContain(`is not used: it belongs to another user (uid ${FOREIGN_ID})`);
      lchownSync(file, FOREIGN_ID, 0);
      expect(loadOutcome({ file })).toBe('accepted');
    },
  );
});

describe('the path to a configuration', () => {
  beforeEach(() => {
    write('site/real.yaml', 'nodes: [a]');
    mkdirSync(pathOf('here'));
    mkdirSync(pathOf('between'));
    symlinkSync(pathOf('site'), pathOf('between/link'));
    symlinkSync('../between/link/real.yaml', pathOf('here/plasmatop.yaml'));
  });

  it.each(['.', 'here', 'between', 'site'])(
    'a configuration reached through a world-writable folder is refused: %s',
    (name) => {
      expect(loadOutcome()).toBe('accepted');
      chmodSync(pathOf(name), 0o777);
      expect(loadOutcome()).toContain(`everybody may write to the folder ${pathOf(name)}: not used`);
    },
  );

  it.runIf(isRoot).each([
    ['link', 'here/plasmatop.yaml'],
    ['link', 'between/link'],
    ['folder', 'here'],
    ['folder', 'site'],
  ])(
    'a configuration is refused without --config if another user owns part of the path (%s %s)',
    (kind, name) => {
      lchownSync(pathOf(name), FOREIGN_ID, 0);
      expect(loadOutcome()).toContain(`the ${kind} ${pathOf(name)} belongs to another user`);
      expect(loadOutcome({ file: 'plasmatop.yaml' })).toBe('accepted');
    },
  );

  it('a world-writable current folder without a configuration file is accepted', () => {
    rmSync(pathOf('here/plasmatop.yaml'));
    chmodSync(pathOf('here'), 0o777);
    expect(loadOutcome({ nodes: 'a' })).toBe('accepted');
  });
});

it.runIf(isRoot)(
  'a configuration and its ssh_config in a folder that another group can write to are refused, unless --config names that configuration',
  () => {
    const file = writeConfig('ssh: { config: ssh_config }');
    write('here/ssh_config', 'Port 22');
    lchownSync(pathOf('here'), 0, FOREIGN_ID);
    chmodSync(pathOf('here'), 0o2775);
    expect(loadOutcome()).toContain(`group ${FOREIGN_ID} may write to the folder`);
    expect(loadOutcome({ file })).toBe('accepted');
  },
);

it.runIf(isRoot)(
  'in a folder owned by a service account, a CA file is accepted and an ssh_config is refused',
  () => {
    lchownSync(dirname(write('etcd/ca.pem', client.cert)), 110, 0);
    write('etcd/ssh_config', 'Port 22');
    expect(loadOutcome({ file: writeConfig('tls: { ca: ../etcd/ca.pem }') })).toBe('accepted');
    expect(loadOutcome({ file: writeConfig('ssh: { config: ../etcd/ssh_config }') })).toContain(
      'another user (uid 110)',
    );
  },
);

it('a missing notify program in a world-writable folder is refused', () => {
  const file = writeConfig('notify: { command: [../shared/page-me] }');
  mkdirSync(pathOf('shared'));
  expect(load({ file })).toMatchObject({ config: { notify: { command: [pathOf('shared/page-me')] } } });
  chmodSync(pathOf('shared'), 0o1777);
  expect(loadOutcome({ file })).toContain(`everybody may write to the folder ${pathOf('shared')}`);
});

describe('a configuration picked up from the current folder', () => {
  const trust = (): void => {
    const loaded = load({ isTrusting: true });
    if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
    expect(recordTrust(pathOf('here/plasmatop.yaml'), loaded.trust, environment())).toBeUndefined();
  };
  beforeEach(() => {
    write('here/ssh_config', 'Port 22');
    write('here/page', '#!/bin/sh');
    write('here/headers', 'A: b');
    write('here/cert.pem', client.cert);
    write('here/key.pem', client.key);
    write(
      'here/runs.yaml',
      topologyWithCheck('kind: command, run: [scontrol, shutdown]').replace('port: 1, ', ''),
    );
    write(
      'here/drains.yaml',
      '{ name: x, services: [{ name: a, unit: a.service, drain: { run: [out], undo: [in] } }] }',
    );
    write('here/own.yaml', topologyWithCheck('kind: line, send: SET a b'));
    write('here/known.yaml', topologyWithCheck('kind: line, send: INFO sentinel'));
  });

  it.each([
    ['ssh: { config: ssh_config }', 'ssh.config: lets "ssh_config" run programs'],
    ['ssh: { options: [User=root] }', 'ssh.options: gives ssh the options "User=root"'],
    ['notify: { command: [touch, marker] }', 'notify.command: runs "touch marker"'],
    ['audit: { file: ~/notes }', 'audit.file: writes to "~/notes"'],
    ['recordHours: 1', 'recordHours: keeps only "1" hours'],
    ['tls: { cert: cert.pem, key: key.pem }', 'tls.key: logs in with the key "key.pem"'],
    ['services: { iam: { cert: cert.pem, key: key.pem } }', 'services.iam.key: logs in'],
    ['services: { iam: { headers: headers } }', 'services.iam.headers: sends the headers'],
    ['prometheus: { url: "http://a", headers: headers }', 'prometheus.headers: sends the headers'],
    ['topology: own.yaml', 'topology: sends "SET a b" to a service'],
    ['topology: drains.yaml', 'topology: runs "out" on the nodes'],
    ['topology: runs.yaml', 'topology: runs "scontrol shutdown" on the nodes'],
  ])('a configuration in the current folder needs trust for the sensitive setting %s', (setting, message) => {
    const file = writeConfig(setting);
    for (const overrides of [{}, { readOnly: true }, { nodes: 'b' }, { found: file }]) {
      expect(loadOutcome(overrides)).toContain(message);
      expect(loadOutcome(overrides)).toMatch(/is not trusted yet\n.*: plasmatop trust$/u);
    }
    expect(loadOutcome({ file })).toBe('accepted');
    trust();
    expect(loadOutcome()).toBe('accepted');
  });

  it.each(['', 'tls: { ca: cert.pem }', 'topology: known.yaml', 'ssh: { user: ops, config: /dev/null }'])(
    'a configuration in the current folder needs no trust for the harmless setting "%s"',
    (setting) => {
      writeConfig(setting);
      expect(loadOutcome()).toBe('accepted');
    },
  );

  it.each([
    ['plasmatop.yaml', 'nodes: [b]\nssh: { config: ssh_config }'],
    ['ssh_config', 'Port 23'],
    ['page', '#!/bin/bash'],
    ['own.yaml', topologyWithCheck('kind: line, send: SET a c')],
  ])('a configuration needs trust again after a trusted file changes: %s', (name, text) => {
    writeConfig('topology: own.yaml\nssh: { config: ssh_config }\nnotify: { command: [./page] }');
    trust();
    write(`here/${name}`, text);
    expect(loadOutcome()).toContain('has changed since it was trusted');
  });

  it('a configuration needs trust again after its binary notify program changes', () => {
    writeConfig('notify: { command: [./page] }');
    write('here/page', '\0one');
    trust();
    write('here/page', '\0another');
    expect(loadOutcome()).toContain('has changed since it was trusted');
  });

  it('a copy of a trusted configuration in another folder is not trusted', () => {
    const text = 'notify: { command: [sh, page] }';
    writeConfig(text);
    trust();
    write('copy/plasmatop.yaml', `nodes: [a]\n${text}\n`);
    expect(loadOutcome({ cwd: pathOf('copy') })).toContain('is not trusted yet');
  });

  it('a configuration is not trusted if the trust store is world-writable', () => {
    writeConfig('ssh: { config: ssh_config }');
    trust();
    chmodSync(pathOf('home/.local/state/plasmatop/trusted'), 0o777);
    expect(loadOutcome()).toContain('is not trusted yet');
  });

  it('a configuration in ~/.config/plasmatop needs no trust, even when that is the current folder', () => {
    const file = write('home/.config/plasmatop/plasmatop.yaml', 'nodes: [a]\nnotify: { command: [page] }');
    expect(loadOutcome({ cwd: dirname(file) })).toBe('accepted');
  });
});
