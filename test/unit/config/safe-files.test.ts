/** Which files a configuration may come from and name, and what it may do before it is trusted. */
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
const OTHER = 54_321;
const isRoot = process.getuid?.() === 0;

let top = '';
beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), 'plasmatop-safe-'));
  return () => rmSync(top, { recursive: true, force: true });
});

const at = (name: string): string => join(top, name);
const write = (name: string, text: string): string => {
  mkdirSync(dirname(at(name)), { recursive: true });
  writeFileSync(at(name), text, { mode: 0o600 });
  return at(name);
};
const environment = () => ({ env: {}, cwd: at('here'), home: at('home') });
const load = (more: Partial<LoadOptions> = {}) => loadConfig({ ...environment(), ...more });
const said = (more: Partial<LoadOptions> = {}): string => {
  const loaded = load(more);
  return loaded.ok ? 'taken' : formatProblems(loaded.problems);
};
const configure = (text: string): string => write('here/plasmatop.yaml', `nodes: [a]\n${text}\n`);
const topology = (check: string): string =>
  `name: t\nservices: [{ name: iam, unit: iam.service, checks: [{ id: c, port: 1, ${check} }] }]`;

describe.each([
  ['topology: ../files/it', topology('kind: tcp')],
  ['ssh: { config: ../files/it }', 'Port 22'],
  ['tls: { ca: ../files/it }', client.cert],
  ['tls: { cert: cert.pem, key: ../files/it }', client.key],
  ['services: { iam: { headers: ../files/it } }', 'A: b'],
  ['services: { iam: { ca: ../files/it } }', client.cert],
  ['prometheus: { url: "http://a", headers: ../files/it }', 'A: b'],
  ['notify: { command: [../files/it] }', '#!/bin/sh'],
])('the file of %s', (setting, text) => {
  let file = '';
  beforeEach(() => {
    file = configure(setting);
    write('here/cert.pem', client.cert);
    write('files/it', text);
  });

  it('is refused if others can write to it', () => {
    expect(said({ file })).toBe('taken');
    chmodSync(at('files/it'), 0o602);
    expect(said({ file })).toContain('"../files/it" is not used: everybody may write to it');
  });

  it('is refused if others can replace it', () => {
    chmodSync(at('files'), 0o777);
    expect(said({ file })).toContain(`remedy: chmod o-w ${at('files')}`);
    chmodSync(at('files'), 0o1777);
    expect(said({ file })).toBe('taken');
  });

  it.runIf(isRoot)('is refused if another user owns it, unless the named configuration is theirs', () => {
    lchownSync(at('files/it'), OTHER, 0);
    expect(said({ file })).toContain(`is not used: it belongs to another user (uid ${OTHER})`);
    lchownSync(file, OTHER, 0);
    expect(said({ file })).toBe('taken');
  });
});

describe('the way to a configuration', () => {
  beforeEach(() => {
    write('site/real.yaml', 'nodes: [a]');
    mkdirSync(at('here'));
    mkdirSync(at('between'));
    symlinkSync(at('site'), at('between/link'));
    symlinkSync('../between/link/real.yaml', at('here/plasmatop.yaml'));
  });

  it.each(['.', 'here', 'between', 'site'])(
    'must not lead through a folder that is open to all: %s',
    (name) => {
      expect(said()).toBe('taken');
      chmodSync(at(name), 0o777);
      expect(said()).toContain(`everybody may write to the folder ${at(name)}: not used`);
    },
  );

  it.runIf(isRoot).each([
    ['link', 'here/plasmatop.yaml'],
    ['link', 'between/link'],
    ['folder', 'here'],
    ['folder', 'site'],
  ])('must not lead through a %s of another user, unless it is named: %s', (kind, name) => {
    lchownSync(at(name), OTHER, 0);
    expect(said()).toContain(`the ${kind} ${at(name)} belongs to another user`);
    expect(said({ file: 'plasmatop.yaml' })).toBe('taken');
  });

  it('does not matter where there is none', () => {
    rmSync(at('here/plasmatop.yaml'));
    chmodSync(at('here'), 0o777);
    expect(said({ nodes: 'a' })).toBe('taken');
  });
});

it.runIf(isRoot)('takes the files in the folder of a team, if the configuration there is named', () => {
  const file = configure('ssh: { config: ssh_config }');
  write('here/ssh_config', 'Port 22');
  lchownSync(at('here'), 0, OTHER);
  chmodSync(at('here'), 0o2775);
  expect(said()).toContain(`group ${OTHER} may write to the folder`);
  expect(said({ file })).toBe('taken');
});

it.runIf(isRoot)('takes a CA from the account of a service, but no ssh_config', () => {
  lchownSync(dirname(write('etcd/ca.pem', client.cert)), 110, 0);
  write('etcd/ssh_config', 'Port 22');
  expect(said({ file: configure('tls: { ca: ../etcd/ca.pem }') })).toBe('taken');
  expect(said({ file: configure('ssh: { config: ../etcd/ssh_config }') })).toContain(
    'another user (uid 110)',
  );
});

it('refuses a program that is missing where anybody could put one', () => {
  const file = configure('notify: { command: [../shared/page-me] }');
  mkdirSync(at('shared'));
  expect(load({ file })).toMatchObject({ config: { notify: { command: [at('shared/page-me')] } } });
  chmodSync(at('shared'), 0o1777);
  expect(said({ file })).toContain(`everybody may write to the folder ${at('shared')}`);
});

describe('a configuration that is only found in the current folder', () => {
  const trust = (): void => {
    const loaded = load({ isTrusting: true });
    if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
    expect(recordTrust(at('here/plasmatop.yaml'), loaded.trust, environment())).toBeUndefined();
  };
  beforeEach(() => {
    write('here/ssh_config', 'Port 22');
    write('here/page', '#!/bin/sh');
    write('here/headers', 'A: b');
    write('here/cert.pem', client.cert);
    write('here/key.pem', client.key);
    write('here/runs.yaml', topology('kind: command, run: [scontrol, shutdown]').replace('port: 1, ', ''));
    write('here/own.yaml', topology('kind: line, send: SET a b'));
    write('here/known.yaml', topology('kind: line, send: INFO sentinel'));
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
    ['topology: runs.yaml', 'topology: runs "scontrol shutdown" on the nodes'],
  ])('needs trust for %s', (setting, message) => {
    const file = configure(setting);
    for (const more of [{}, { readOnly: true }, { nodes: 'b' }, { found: file }]) {
      expect(said(more)).toContain(message);
      expect(said(more)).toMatch(/is not trusted yet\n.*: plasmatop trust$/u);
    }
    expect(said({ file })).toBe('taken');
    trust();
    expect(said()).toBe('taken');
  });

  it.each(['', 'tls: { ca: cert.pem }', 'topology: known.yaml', 'ssh: { user: ops, config: /dev/null }'])(
    'needs none for "%s"',
    (setting) => {
      configure(setting);
      expect(said()).toBe('taken');
    },
  );

  it.each([
    ['plasmatop.yaml', 'nodes: [b]\nssh: { config: ssh_config }'],
    ['ssh_config', 'Port 23'],
    ['page', '#!/bin/bash'],
    ['own.yaml', topology('kind: line, send: SET a c')],
  ])('needs it again after a change of %s', (name, text) => {
    configure('topology: own.yaml\nssh: { config: ssh_config }\nnotify: { command: [./page] }');
    trust();
    write(`here/${name}`, text);
    expect(said()).toContain('has changed since it was trusted');
  });

  it('needs it again after a change of a program that is no text', () => {
    configure('notify: { command: [./page] }');
    write('here/page', '\0one');
    trust();
    write('here/page', '\0another');
    expect(said()).toContain('has changed since it was trusted');
  });

  it('needs it again in another folder', () => {
    const text = 'notify: { command: [sh, page] }';
    configure(text);
    trust();
    write('copy/plasmatop.yaml', `nodes: [a]\n${text}\n`);
    expect(said({ cwd: at('copy') })).toContain('is not trusted yet');
  });

  it('is not trusted by a record that others could have written', () => {
    configure('ssh: { config: ssh_config }');
    trust();
    chmodSync(at('home/.local/state/plasmatop/trusted'), 0o777);
    expect(said()).toContain('is not trusted yet');
  });

  it("is the operator's own if that folder is the one for configurations", () => {
    const file = write('home/.config/plasmatop/plasmatop.yaml', 'nodes: [a]\nnotify: { command: [page] }');
    expect(said({ cwd: dirname(file) })).toBe('taken');
  });
});
