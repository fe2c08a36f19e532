/**
 * Loads a configuration from a file, flags and defaults. Mistakes are reported with their place and a remedy, never
 * thrown.
 */
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { applyServiceSettings } from '../../../src/config/check-schedule.ts';
import { evaluationOptionsOf } from '../../../src/config/evaluation-options.ts';
import { loadConfig } from '../../../src/config/load.ts';
import type { LoadOptions } from '../../../src/config/load-inputs.ts';
import { loadTopology } from '../../../src/config/topology/load.ts';
import type { Config } from '../../../src/config/types.ts';
import { formatProblems, type Problem } from '../../../src/model/config-problem.ts';
import { serviceByName } from '../../../src/model/topology/graph.ts';
import { customCommandKey } from '../../../src/state/custom-commands.ts';
import { BINDINGS } from '../../../src/state/keys/bindings.ts';
import { chordLabel } from '../../../src/state/keys/chords.ts';
import { isFixed } from '../../../src/state/keys/remap.ts';
import { resolve } from '../../../src/state/keys/resolve.ts';
import { caseCount } from '../../helpers/cases.ts';
import { RELEASES, releasedNames } from '../../helpers/released-names.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { createTestCa } from '../../helpers/tls.ts';

let directory = '';
const ca = await createTestCa();
const client = await ca.issue();

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'plasmatop-config-'));
});
afterEach(() => {
  rmSync(directory, { recursive: true, force: true });
});

const write = (name: string, text: string): string => {
  const path = join(directory, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
};

/** Writes the client key with mode 600, because a key that others can read is refused. */
const writeKey = (): void => chmodSync(write('client-key.pem', client.key), 0o600);

const options = (overrides: Partial<LoadOptions> = {}): LoadOptions => ({
  env: { LANG: 'C.UTF-8' },
  cwd: directory,
  home: join(directory, 'home'),
  ...overrides,
});

/** Loads the configuration, and throws if it is refused. */
const loadValid = (overrides: Partial<LoadOptions> = {}): Config => {
  const loaded = loadConfig(options(overrides));
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  return loaded.config;
};

/** Returns the problems of the configuration, and throws if it is accepted. */
const loadProblems = (overrides: Partial<LoadOptions> = {}): readonly Problem[] => {
  const loaded = loadConfig(options(overrides));
  if (loaded.ok) throw new Error('the configuration was accepted');
  return loaded.problems;
};

const configFrom = (text: string): Config => {
  return loadValid({ file: write('plasmatop.yaml', text) });
};

const problemsIn = (text: string): readonly Problem[] => {
  write('plasmatop.yaml', text);
  return loadProblems();
};

describe('the thresholds for warnings', () => {
  const slowThresholdsOf = (loaded: Config, name: string) =>
    loaded.topology.services.find((service) => service.name === name)?.checks.map(({ slowMs }) => slowMs);

  it('a "slow" threshold configured for one service applies to all checks of that service and leaves other services unchanged', () => {
    const defaults = configFrom('nodes: [a]');
    const overridden = configFrom('nodes: [a]\nservices: { flashdns: { slow: 50ms } }');
    expect(slowThresholdsOf(overridden, 'flashdns')).toEqual([50, 50]);
    expect(slowThresholdsOf(overridden, 'iam')).toEqual(slowThresholdsOf(defaults, 'iam'));
    expect(evaluationOptionsOf(defaults).certificateWarnMs).toBe(14 * 86_400_000);
  });

  it.each([
    ['services: { flashdsn: { slow: 50ms } }', /there is no service flashdsn/u, /flashdns/u],
    ['services: { flashdns: { slow: fast } }', /is not a duration/u, /500ms/u],
    ['services: { flashdns: { slwo: 5s } }', /unknown key "slwo"/u, /slow/u],
  ])(
    'a "slow" setting with an unknown service, an invalid duration or a misspelt key is refused: %s',
    (text, message, remedy) => {
      const [first] = problemsIn(`nodes: [a]\n${text}\ntopology: plasmacloud`);
      expect(first?.message).toMatch(message);
      expect(first?.remedy).toMatch(remedy);
      expect(first?.line).toBe(2);
    },
  );
});

describe('the check schedule of a service', () => {
  const scheduleOf = (loaded: Config, name: string) =>
    loaded.topology.services
      .find((service) => service.name === name)
      ?.checks.map(({ id, intervalMs, timeoutMs }) => [id, intervalMs, timeoutMs]);
  const none = undefined;

  it('an interval and a timeout configured for one service apply to its checks, and other services keep the defaults', () => {
    const overridden = configFrom('nodes: [a]\nservices: { flashdns: { interval: 10s, timeout: 5s } }');
    expect(scheduleOf(overridden, 'flashdns')).toEqual([
      ['dns', 10_000, 5000],
      ['https', 10_000, 5000],
    ]);
    expect(scheduleOf(overridden, 'iam')).toEqual([['health', none, none]]);
  });

  it("a service's interval replaces a check's own interval even if it equals the global one", () => {
    const { topology, poll } = configFrom('nodes: [a]');
    const services = topology.services.map((service) => ({
      ...service,
      checks: service.checks.map((check) => ({ ...check, intervalMs: 10_000, timeoutMs: 3000 })),
    }));
    const settings = { services: { iam: { interval: poll.intervalMs, timeout: poll.timeoutMs } } };
    const result = applyServiceSettings({ ...topology, services }, settings, poll, () => {});
    expect(serviceByName(result, 'iam')?.checks).toMatchObject([{ intervalMs: 2000, timeoutMs: 1500 }]);
  });

  it('a check at the common rate gets no interval of its own if its service repeats the global interval', () => {
    const repeated = configFrom('nodes: [a]\nservices: { iam: { interval: 2s } }');
    expect(scheduleOf(repeated, 'iam')).toEqual([['health', none, none]]);
  });

  it('a service with an interval but no timeout gets a timeout derived from that interval', () => {
    const quick = configFrom('nodes: [a]\nservices: { iam: { interval: 1s } }');
    expect(scheduleOf(quick, 'iam')).toEqual([['health', 1000, 750]]);
    const slow = configFrom('nodes: [a]\npoll: { interval: 1s }\nservices: { iam: { interval: 10s } }');
    expect(slow.poll.timeoutMs).toBe(750);
    expect(scheduleOf(slow, 'iam')).toEqual([['health', 10_000, 1500]]);
  });

  it.each([
    [
      'services: { flashdns: { timeout: 3s } }',
      'the timeout (3000 ms, services.flashdns.timeout) must be shorter than the interval (2000 ms, by default)',
      'services.flashdns.timeout',
    ],
    [
      'poll: { timeout: 1500ms, interval: 5s }\nservices: { flashdns: { interval: 1s } }',
      'the timeout (1500 ms, poll.timeout) must be shorter than the interval (1000 ms, services.flashdns.interval)',
      'services.flashdns.interval',
    ],
    ['services: { iam: { interval: 50ms } }', 'an interval of 50 ms is too short', 'services.iam.interval'],
  ])(
    'a service whose check interval is below the minimum or below the timeout is refused with exactly one problem: %s',
    (text, message, path) => {
      expect(problemsIn(`nodes: [a]\n${text}`).map((one) => [one.message, one.path])).toEqual([
        [message, path],
      ]);
    },
  );
});

describe('tags', () => {
  it('--nodes @storage selects the nodes tagged storage, and a misspelt tag is refused with a suggestion', () => {
    write(
      'plasmatop.yaml',
      'nodes: [{ name: node01, tags: [rack-r07, storage] }, { name: node02, tags: [storage] }, node03]',
    );
    const names = (flag: string): readonly string[] =>
      loadValid({ nodes: flag }).inventory.nodes.map(({ name }) => name);
    expect(names('@storage')).toEqual(['node01', 'node02']);
    expect(names('node03,@rack-r07,@storage')).toEqual(['node03', 'node01', 'node02']);
    expect(loadProblems({ nodes: '@storge' })[0]).toMatchObject({
      message: 'no node has the tag "storge"',
      remedy: 'did you mean @storage?',
    });
  });
});

it('recordHours: 0 disables recording, but keeps the default retention for existing recordings', () => {
  expect(configFrom('nodes: [a]\nrecordHours: 0').record).toMatchObject({ enabled: false, hours: 24 });
});

describe('the banner', () => {
  it('the banner is absent by default, and "banner: PRODUCTION" sets the banner text', () => {
    expect(configFrom('nodes: [a]').ui).not.toHaveProperty('banner');
    expect(configFrom('nodes: [a]\nbanner: PRODUCTION').ui.banner).toBe('PRODUCTION');
  });

  it.each([
    ['banner: "  "', /1 to 20 characters/u],
    ['banner: { text: LAB, color: blue }', /must be text/u],
    [`banner: ${'X'.repeat(21)}`, /1 to 20 characters/u],
    ['banner: "a\\u001b[31m"', /control character/u],
    ['theme: high-contrast', /none of default, light, colour-blind/u],
  ])('an invalid banner or theme is reported with its line number: %s', (text, message) => {
    const [first] = problemsIn(`nodes: [a]\n${text}`);
    expect(first?.message).toMatch(message);
    expect(first?.line).toBe(2);
  });
});

describe('configured key bindings', () => {
  it('a command can be bound to one key, several keys or none, each written as a name, a character or a digit', () => {
    const { ui } = configFrom(
      'nodes: [node01]\nkeys:\n  restart: Z\n  unfold: [right, Ctrl-X, "&"]\n  view-tree: 9\n  shell: none\n',
    );
    expect([...ui.keys]).toEqual([
      ['restart', ['Z']],
      ['unfold', ['right', 'ctrl-x', '&']],
      ['view-tree', ['9']],
      ['shell', []],
    ]);
  });

  it('an invalid key binding, such as a reserved key or an unknown command, is refused with its line number', () => {
    const keyProblems = (text: string): readonly string[] =>
      problemsIn(`nodes: [node01]\nkeys:\n${text}`).map(
        ({ line, path, message, remedy }) => `${line} ${path}: ${message} / ${remedy}`,
      );
    expect(keyProblems('  pause: l\n  restart: [ctrl-s, F5]\n  filter: !\n  help: [h, h]\n')).toEqual([
      '3 keys.pause: l is the key of unfold, too, in tree, units, nodes / choose another key, or give unfold another one, or none',
      '4 keys.restart[0]: "ctrl-s" is taken by terminals, shells or tmux / choose another key',
      expect.stringMatching(/^4 keys\.restart\[1\]: "F5" is not a key/u),
      '5 keys.filter: "" is not a key / write the key in quotes: "!"',
      '6 keys.help[1]: "h" is listed twice / remove it',
    ]);
    expect(keyProblems('  restrat: Z\n  copy: j\n')).toEqual([
      '3 keys.restrat: there is no command restrat whose key could be chosen / did you mean restart?',
      expect.stringMatching(/^4 keys\.copy: j is the key of move-down, too, in logs, remote-page, tree/u),
    ]);
    expect(keyProblems('  copy: {}\n')).toEqual([
      expect.stringMatching(/^3 keys\.copy: "copy" is not a key/u),
    ]);
    expect(keyProblems('  confirm: x\n')).toEqual([
      expect.stringMatching(/^3 keys\.confirm: there is no command confirm/u),
    ]);
  });
});

describe('the keys in the configuration of an earlier release', () => {
  const commandOf = (text: string, chord: string): string | undefined => {
    const { ui, commands } = configFrom(`nodes: [node01]\n${text}`);
    const resolution = resolve(sampleStore('healthy', { keys: ui.keys, commands }).getState(), chord);
    return 'command' in resolution ? resolution.command : undefined;
  };

  it('a key for rerun runs that command', () => {
    expect(commandOf('keys: { rerun: Y }', 'Y')).toBe('rerun');
  });

  it('a key for a removed command is ignored, with a note that names the replacement', () => {
    const { ui, notes } = configFrom('nodes: [node01]\nkeys:\n  reboot-all: B\n  shell: S');
    expect([...ui.keys]).toEqual([['shell', ['S']]]);
    expect(notes).toMatchObject([
      { line: 3, path: 'keys.reboot-all', remedy: expect.stringContaining('give the key to reboot') },
    ]);
  });

  it.each(RELEASES)('every name under keys of release %s is accepted', (release) => {
    const entries = releasedNames(release, 'key-names').map((name) => `${name.replace('keys.', '')}: none`);
    expect(configFrom(`nodes: [node01]\nkeys: { ${entries.join(', ')} }`).ui.keys.get('fix')).toEqual([]);
  });

  it('a key that a release left free can be configured in every view, even if it now has a default command', () => {
    const newChords = BINDINGS.filter((binding) => !isFixed(binding))
      .flatMap(({ chords }) => chords)
      .filter((chord) =>
        RELEASES.some((release) => !releasedNames(release, 'default-keys').includes(chordLabel(chord))),
      );
    expect(newChords).toContain('d');
    for (const chord of newChords)
      expect(commandOf(`keys: { pause: ${JSON.stringify(chord)} }`, chord), 'set isKeyOptional').toBe(
        'pause',
      );
  });

  it('a new default key gives way to a custom command, but not to a command of another view', () => {
    const customCommand = 'commands: [{ name: disks, key: d, run: [df], changes: false }]';
    expect(commandOf(customCommand, 'd')).toBe(customCommandKey('disks'));
    expect(commandOf('keys: { logs-raw: d }', 'd')).toBe('tree-mode');
  });

  it('a new default key is refused if the configuration gives it to its own command and to another one', () => {
    expect(problemsIn('nodes: [node01]\nkeys: { tree-mode: d, pause: d }')).toMatchObject([
      { path: 'keys.pause' },
    ]);
  });
});

describe('the documentation', () => {
  const readDoc = (name: string): string =>
    readFileSync(fileURLToPath(new URL(`../../../docs/${name}`, import.meta.url)), 'utf8');
  const yamlOf = (text: string): string => {
    const block = /```yaml\n([\s\S]*?)```/u.exec(text)?.[1];
    if (block === undefined) throw new Error('no example');
    return block;
  };

  /** Writes the files that the example names. */
  const writeNamedFiles = (): void => {
    write('ca.pem', ca.cert);
    write('client.pem', client.cert);
    writeKey();
    write('ssh_config', 'Host *\n');
    chmodSync(write('iam-headers.txt', 'Authorization: Bearer token\n'), 0o600);
  };

  it('the complete example in configuration.md loads with the values that the example sets', () => {
    writeNamedFiles();
    const loaded = configFrom(yamlOf(readDoc('configuration.md')));
    expect(loaded).toMatchObject({
      file: join(directory, 'plasmatop.yaml'),
      cluster: 'prod-tokyo',
      poll: { intervalMs: 2000, timeoutMs: 1500, fall: 2 },
      tls: { ca: ca.cert, cert: client.cert, key: client.key, insecure: false },
      ssh: {
        enabled: true,
        configFile: join(directory, 'ssh_config'),
        user: 'ops',
        options: ['ServerAliveInterval=5'],
        sudo: true,
        sudoNeedsPassword: false,
        follow: true,
        checkRights: true,
        connectTimeoutMs: 5000,
      },
      ui: { ascii: false, color: true },
      readOnly: false,
      audit: {
        file: join(directory, 'audit.jsonl'),
        syslog: false,
        reason: false,
      },
    });
    expect(loaded.inventory.nodes).toMatchObject([
      { name: 'node01', address: 'node01', ssh: 'node01', serverName: 'node01.prod.example' },
      {
        name: 'node02',
        address: '10.0.0.12',
        ssh: 'ops@node02',
        services: ['chainfire', 'flaredb', 'iam', 'flashdns'],
        ports: new Map([[2379, 12_379]]),
        serverName: 'node02.prod.example',
        tags: ['rack-r07'],
      },
      { name: 'node03', address: '10.0.0.13' },
    ]);
    expect(loaded.inventory.nodes[2]).not.toHaveProperty('ssh');
    expect(loaded.inventory.nodes[0]?.services).toHaveLength(9);
  });

  it('the poll, display and ssh defaults shown in configuration.md match the real defaults', () => {
    const example = yamlOf(readDoc('configuration.md'));
    const { poll, ssh, ui, tls, readOnly } = configFrom('nodes: [node01]');
    writeNamedFiles();
    const exampleConfig = configFrom(example);
    expect(exampleConfig.poll).toEqual(poll);
    const { banner, ...rest } = exampleConfig.ui;
    expect(banner).toBe('PRODUCTION');
    expect({ ...rest, keys: ui.keys }).toEqual(ui);
    expect(exampleConfig.readOnly).toBe(readOnly);
    expect(exampleConfig.tls.insecure).toBe(tls.insecure);
    expect(exampleConfig.ssh).toMatchObject({ ...ssh, user: 'ops', options: ['ServerAliveInterval=5'] });
  });

  it('the example in topology.md loads without problems', () => {
    const loaded = loadTopology({ path: 'topology.md', text: yamlOf(readDoc('topology.md')) });
    expect(loaded.ok ? [] : loaded.problems).toEqual([]);
  });
});

describe('the configuration file', () => {
  const locations = {
    flag: 'flag/a.yaml',
    env: 'env/b.yaml',
    cwd: 'plasmatop.yaml',
    xdg: 'xdg/plasmatop/plasmatop.yaml',
    home: 'home/.config/plasmatop/plasmatop.yaml',
  };
  /** Writes a configuration to each location. Its cluster is named after the location. */
  const writeConfigsAt = (...names: readonly (keyof typeof locations)[]): void => {
    for (const name of names) write(locations[name], `cluster: ${name}\nnodes: [node01]\n`);
  };
  const env = (overrides: Record<string, string> = {}) => ({
    XDG_CONFIG_HOME: join(directory, 'xdg'),
    ...overrides,
  });

  it('a file named by --config is resolved against the working directory and takes precedence over all other locations', () => {
    writeConfigsAt('flag', 'env', 'cwd', 'xdg', 'home');
    const variable = env({ PLASMATOP_CONFIG: join(directory, locations.env) });
    expect(loadValid({ file: locations.flag, env: variable }).cluster).toBe('flag');
  });

  it('the file named by $PLASMATOP_CONFIG is loaded if --config is not given', () => {
    writeConfigsAt('env', 'cwd', 'xdg', 'home');
    expect(loadValid({ env: env({ PLASMATOP_CONFIG: join(directory, locations.env) }) }).cluster).toBe('env');
    expect(loadValid({ env: env({ PLASMATOP_CONFIG: '' }) }).cluster).toBe('cwd');
  });

  it('the configuration file is searched for in the working directory, then in $XDG_CONFIG_HOME, then in ~/.config', () => {
    writeConfigsAt('cwd', 'xdg', 'home');
    expect(loadValid({ env: env() }).cluster).toBe('cwd');
    rmSync(join(directory, locations.cwd));
    expect(loadValid({ env: env() }).cluster).toBe('xdg');
    expect(loadValid().cluster).toBe('home');
    expect(loadValid({ env: { XDG_CONFIG_HOME: 'relative' } }).cluster).toBe('home');
  });

  it('loading fails if --config or $PLASMATOP_CONFIG names a file that does not exist', () => {
    writeConfigsAt('cwd');
    expect(loadProblems({ file: 'nope.yaml' })).toMatchObject([
      { file: join(directory, 'nope.yaml'), message: 'cannot be read: no such file' },
    ]);
    expect(loadProblems({ env: { PLASMATOP_CONFIG: 'nope.yaml' } })).toHaveLength(1);
    expect(loadProblems({ file: directory })).toMatchObject([
      { message: 'cannot be read: it is a directory' },
    ]);
  });

  it('an unreadable plasmatop.yaml in the working directory is reported, not skipped in favour of the file in ~/.config', () => {
    writeConfigsAt('cwd', 'home');
    const file = join(directory, locations.cwd);
    chmodSync(file, 0);
    const isRoot = process.getuid?.() === 0;
    // Root can read any file, so the test goes on as another user, who needs access to the directory.
    if (isRoot) {
      chmodSync(directory, 0o755);
      process.seteuid?.(65_534);
    }
    try {
      expect(loadProblems()).toMatchObject([{ file, message: 'cannot be read: permission denied' }]);
    } finally {
      if (isRoot) process.seteuid?.(0);
    }
  });

  it('a world-writable configuration file is refused, even when named by --config or $PLASMATOP_CONFIG', () => {
    writeConfigsAt('cwd');
    const file = join(directory, locations.cwd);
    chmodSync(file, 0o666);
    const fault = { file, message: 'everybody may write to it: not used', remedy: `chmod o-w ${file}` };
    expect(loadProblems()).toMatchObject([fault]);
    expect(loadProblems({ file: locations.cwd })).toMatchObject([fault]);
    expect(loadProblems({ env: { PLASMATOP_CONFIG: file } })).toMatchObject([fault]);
    chmodSync(file, 0o664);
    expect(loadValid({ file: locations.cwd }).cluster).toBe('cwd');
  });

  it.skipIf(process.getuid?.() !== 0)(
    'a configuration file is refused if another group has write access, or if the search finds a file of another user',
    () => {
      writeConfigsAt('cwd');
      const file = join(directory, locations.cwd);
      chownSync(file, 0, 54_321);
      chmodSync(file, 0o664);
      expect(loadProblems({ file })).toMatchObject([
        { message: 'group 54321 may write to it: not used', remedy: `chmod g-w ${file}` },
      ]);
      chownSync(file, 54_321, 0);
      chmodSync(file, 0o644);
      expect(loadProblems()).toMatchObject([{ message: 'it belongs to another user (uid 54321): not used' }]);
      expect(loadValid({ file }).cluster).toBe('cwd');
    },
  );

  it('a configuration key that looks like a secret, such as "password", is refused without showing the value', () => {
    for (const key of ['password', 'sshPassphrase', 'api_key', 'authToken']) {
      const [problem] = problemsIn(`nodes: [a]\nssh: { ${key}: hunter2 }`);
      expect(problem).toMatchObject({ line: 2, path: `ssh.${key}`, message: `unknown key "${key}"` });
      expect(problem?.remedy).toMatch(/^remove it: no secret belongs in this file/u);
      expect(JSON.stringify(problem)).not.toContain('hunter2');
    }
  });

  it('a TLS private key that other users can read is refused with the remedy "chmod 600"', () => {
    write('client.pem', client.cert);
    const key = write('client-key.pem', client.key);
    const text = 'nodes: [a]\ntls: { cert: client.pem, key: client-key.pem }';
    for (const mode of [0o644, 0o640, 0o604]) {
      chmodSync(key, mode);
      expect(problemsIn(text)).toMatchObject([
        {
          line: 2,
          path: 'tls.key',
          message: '"client-key.pem" can be read by others',
          remedy: `chmod 600 ${key}`,
        },
      ]);
    }
    chmodSync(key, 0o600);
    expect(configFrom(text).tls.key).toBe(client.key);
  });

  it('a directory named plasmatop.yaml is reported as a problem, not skipped in favour of the file in ~/.config', () => {
    writeConfigsAt('home');
    mkdirSync(join(directory, 'plasmatop.yaml'));
    expect(loadProblems()).toMatchObject([{ file: join(directory, 'plasmatop.yaml') }]);
  });

  it('if no configuration file exists, the error lists the searched paths and suggests --nodes or the demo', () => {
    const [problem] = loadProblems({ env: env() });
    for (const place of [locations.cwd, locations.xdg])
      expect(problem?.message).toContain(join(directory, place));
    expect(problem?.message).toContain('/etc/plasmatop/plasmatop.yaml');
    expect(problem?.remedy).toMatch(/--nodes a,b,c.*plasmatop demo/u);
  });
});

describe('the discovered topology', () => {
  const shop = loadTopology({
    text: 'name: shop\nservices: [{ name: web, unit: web.service, checks: [{ id: port, kind: tcp, port: 80 }] }]',
  });
  if (!shop.ok) throw new Error(formatProblems(shop.problems));
  const discovered = {
    topology: shop.topology,
    nodes: [
      { name: 'a', services: ['web'], ports: new Map([[80, 8080]]) },
      { name: 'b', services: [] },
    ],
  };

  it('a file that lists nothing but nodes gets services and ports from discovery, and keeps its node settings', () => {
    write('plasmatop.yaml', 'nodes: [{ name: a, ssh: ops@a }, b]');
    const { needsDiscovery, topology, inventory } = loadValid({ discovered });
    expect({ needsDiscovery, name: topology.name }).toEqual({ needsDiscovery: true, name: 'shop' });
    expect(inventory.nodes).toMatchObject([
      { name: 'a', ssh: 'ops@a', services: ['web'], ports: new Map([[80, 8080]]) },
      { name: 'b', services: [] },
    ]);
  });

  it('settings for services do not prevent discovery, and a service that it has not found is noted', () => {
    write('plasmatop.yaml', 'nodes: [a]\nservices: { web: { slow: 1s }, wep: { slow: 1s } }');
    expect(loadValid({})).toMatchObject({ needsDiscovery: true, notes: [] });
    const { topology, notes } = loadValid({ discovered });
    expect(topology.name).toBe('shop');
    expect(notes).toMatchObject([{ line: 2, message: expect.stringContaining('there is no service wep') }]);
  });

  it.each(['topology: plasmacloud\nnodes: [a]', 'nodes: [{ name: a, services: [iam] }]'])(
    'the discovered topology is ignored if the configuration file names a topology or the services of a node: %s',
    (text) => {
      write('plasmatop.yaml', text);
      const { needsDiscovery, topology } = loadValid({ discovered });
      expect({ needsDiscovery, name: topology.name }).toEqual({
        needsDiscovery: undefined,
        name: 'plasmacloud',
      });
    },
  );
});

describe('command-line flags', () => {
  it('--nodes accepts IPv6 addresses', () => {
    const { inventory } = loadValid({ nodes: '::1,fe80::1' });
    expect(inventory.nodes.map(({ name, address }) => [name, address])).toEqual([
      ['::1', '::1'],
      ['fe80::1', 'fe80::1'],
    ]);
  });

  it('--nodes without a configuration file gives a valid configuration with default settings', () => {
    const loaded = loadValid({ nodes: 'node01, 10.0.0.2,fd00::1' });
    expect(loaded.file).toBeUndefined();
    expect(loaded.cluster).toBe('plasmacloud');
    expect(loaded.inventory.nodes.map(({ name, address, ssh }) => [name, address, ssh])).toEqual([
      ['node01', 'node01', 'node01'],
      ['10.0.0.2', '10.0.0.2', '10.0.0.2'],
      ['fd00::1', 'fd00::1', 'fd00::1'],
    ]);
    expect(loaded.audit.file).toBe(join(directory, 'home/.local/state/plasmatop/audit.jsonl'));
    expect(loadValid({ nodes: 'a', env: { XDG_STATE_HOME: '/state' } }).audit.file).toBe(
      '/state/plasmatop/audit.jsonl',
    );
  });

  it('when two services share a unit name, a node that is not assigned to just one of the two services is refused', () => {
    write(
      'two.yaml',
      'name: two\nservices: [{ name: orders, unit: patroni.service }, { name: users, unit: patroni.service }]',
    );
    const nodes = (b: string): string => `topology: two.yaml\nnodes: [{ name: a, services: [orders] }, ${b}]`;
    write('plasmatop.yaml', nodes('{ name: b, services: [users] }'));
    expect(loadValid().inventory.nodes.map(({ services }) => services)).toEqual([['orders'], ['users']]);
    const message = 'orders and users are both patroni.service';
    expect(loadProblems({ nodes: 'a,c' })).toMatchObject([
      { message: `${message}, and it is unknown which c runs` },
    ]);
    for (const [b, path] of [
      ['b', 'nodes[1]'],
      ['{ name: b, services: [orders, users] }', 'nodes[1].services'],
    ] as const) {
      write('plasmatop.yaml', nodes(b));
      expect(loadProblems()).toMatchObject([
        { path: expect.stringContaining(path), message: `${message}, so b cannot run both` },
      ]);
    }
    write('plasmatop.yaml', 'topology: two.yaml\nprometheus: { url: "http://127.0.0.1:9090" }');
    expect(loadProblems()[0]?.message).toBe(`${message}, and Prometheus cannot tell which one a node runs`);
  });

  it('--nodes keeps the settings of a node from the configuration file, and adds a node that the file does not list', () => {
    write('plasmatop.yaml', 'nodes: [{ name: a, address: 10.0.0.1 }, b]\ntls: { serverName: "{node}.x" }');
    expect(loadValid({ nodes: 'c,a' }).inventory.nodes).toMatchObject([
      { name: 'c', address: 'c', serverName: 'c.x' },
      { name: 'a', address: '10.0.0.1', serverName: 'a.x' },
    ]);
    write('plasmatop.yaml', 'cluster: x');
    expect(loadValid({ nodes: 'c' }).inventory).toMatchObject({ cluster: 'x', nodes: [{ name: 'c' }] });
  });

  it.each([
    ['-oProxyCommand=x', /neither a host name nor an IP address/u],
    ['a b', /neither/u],
    ['a;b', /neither/u],
    ['$(id)', /neither/u],
    ['a\u001b[0m', /neither/u],
    ['a@b@c', /neither/u],
    ['a,,b', /a name is empty/u],
    ['', /a name is empty/u],
    ['a,b,a', /node a is listed twice/u],
  ])('--nodes is refused if a name is invalid, empty or repeated: %j', (nodes, message) => {
    const reported = loadProblems({ nodes });
    expect(reported[0]?.message).toMatch(message);
    expect(formatProblems(reported)).toMatch(/^--nodes: [\x20-\x7e\u00b7]+\n {2}remedy: /u);
  });

  it.each<[env: Readonly<Record<string, string>>, ascii: boolean]>([
    [{}, true],
    [{ LANG: 'C' }, true],
    [{ LANG: 'de_DE@euro' }, true],
    [{ LANG: 'de_DE.utf8' }, false],
    [{ LANG: 'en_US.UTF-8', LC_CTYPE: 'C' }, true],
    [{ LANG: 'C', LC_ALL: 'C.UTF-8' }, false],
  ])(
    'ASCII mode is the default unless the locale is UTF-8, and --ascii forces ASCII mode in any locale: %j',
    (env, ascii) => {
      write('plasmatop.yaml', 'nodes: [a]');
      expect(loadValid({ env }).ui.ascii).toBe(ascii);
      expect(loadValid({ env, ascii: true }).ui.ascii).toBe(true);
    },
  );

  it('command-line flags override the configuration, but cannot switch off "readOnly: true" in the file', () => {
    write('plasmatop.yaml', 'nodes: [a]\nreadOnly: true');
    expect(loadValid({ readOnly: false, insecure: true, ascii: true, color: false })).toMatchObject({
      readOnly: true,
      tls: { insecure: true },
      ui: { ascii: true, color: false },
    });
    expect(loadValid().ui).toMatchObject({ ascii: false, color: true });
    write('plasmatop.yaml', 'nodes: [a]');
    expect(loadValid({ readOnly: true }).readOnly).toBe(true);
  });

  it('--topology is resolved against the working directory, and the "topology" key against the directory of the configuration file', () => {
    const topologyTemplate = `name: NAME\ntitle: T\nlevels: [{ number: 1, title: a, description: b }]
services: [{ name: s, title: S, level: 1, purpose: p, unit: s.service, type: simple, start: 1s }]`;
    write('here.yaml', topologyTemplate.replace('NAME', 'here'));
    write('etc/there.yaml', topologyTemplate.replace('NAME', 'there'));
    write('etc/plasmatop.yaml', 'nodes: [a]\ntopology: there.yaml');
    expect(loadValid({ file: 'etc/plasmatop.yaml' }).topology.name).toBe('there');
    expect(loadValid({ file: 'etc/plasmatop.yaml', topologyFile: 'here.yaml' }).topology.name).toBe('here');
    expect(loadValid({ file: 'etc/plasmatop.yaml', topologyFile: 'plasmacloud' }).topology.name).toBe(
      'plasmacloud',
    );
    expect(
      loadValid({ file: 'etc/plasmatop.yaml', topologyFile: 'here.yaml' }).inventory.nodes[0]?.services,
    ).toEqual(['s']);
    expect(loadProblems({ file: 'etc/plasmatop.yaml', topologyFile: 'nope.yaml' })).toMatchObject([
      { file: '--topology', message: 'topology "nope.yaml" cannot be read: no such file' },
    ]);
    write('here.yaml', topologyTemplate.replace('NAME', 'here').replace('type: simple', 'type: odd'));
    expect(loadProblems({ nodes: 'a', topologyFile: 'here.yaml' })).toMatchObject([
      { file: join(directory, 'here.yaml'), line: 4 },
    ]);
  });
});

describe('the credentials of a service', () => {
  const SECRET = 's3cr3t-t0k3n';
  const writeSecret = (text: string): void => chmodSync(write('iam.txt', text), 0o600);

  it('the credentials of a service are read from files, and editing the headers file changes the loaded configuration', () => {
    writeSecret(`# for the health check\r\nAuthorization: Bearer ${SECRET}\r\n\r\nX-Org:  a \nx-org: b\n`);
    write('ca.pem', ca.cert);
    write('client.pem', client.cert);
    writeKey();
    const text =
      'nodes: [a]\nservices: { iam: { headers: iam.txt, ca: ca.pem, cert: client.pem, key: client-key.pem } }';
    const { credentials, files, ...rest } = configFrom(text);
    const headers = { authorization: `Bearer ${SECRET}`, 'x-org': 'a, b' };
    expect([...credentials]).toEqual([['iam', { headers, ca: ca.cert, ...client }]]);
    expect(files).toEqual(
      ['plasmatop.yaml', 'iam.txt', 'ca.pem', 'client.pem', 'client-key.pem'].map((name) =>
        join(directory, name),
      ),
    );
    expect(JSON.stringify(rest)).not.toContain(SECRET);
    const before = loadValid({ file: 'plasmatop.yaml' });
    writeSecret('Authorization: Bearer another');
    expect(loadValid({ file: 'plasmatop.yaml' })).not.toEqual(before);
  });

  it('a headers file that other users can read is refused with the remedy "chmod 600"', () => {
    chmodSync(write('iam.txt', `Authorization: Bearer ${SECRET}`), 0o640);
    expect(problemsIn('nodes: [a]\nservices: { iam: { headers: iam.txt } }')).toMatchObject([
      {
        path: 'services.iam.headers',
        message: '"iam.txt" can be read by others',
        remedy: expect.stringMatching(/chmod 600/u) as unknown,
      },
    ]);
  });

  it.each([
    ['without a name', SECRET],
    ['without a value', 'Authorization:'],
    ['with a control character', `Authorization: ${SECRET}\x07`],
    ['that controls the connection', 'Transfer-Encoding: chunked'],
  ])(
    'an invalid line in a headers file is reported by line number, without revealing the secret: a header %s',
    (_, line) => {
      writeSecret(`X-Org: a\n${line}\n`);
      const reported = problemsIn('nodes: [a]\nservices: { iam: { headers: iam.txt } }');
      expect(reported).toMatchObject([{ message: 'line 2 of "iam.txt" is not a valid HTTP header' }]);
      expect(formatProblems(reported)).not.toContain(SECRET);
    },
  );
});

describe('configured values', () => {
  it('a poll interval of 1 s or less shortens the default timeout to three quarters of the interval', () => {
    expect(configFrom('nodes: [a]\npoll: { interval: 1s }').poll).toMatchObject({
      intervalMs: 1000,
      timeoutMs: 750,
    });
    expect(configFrom('nodes: [a]\npoll: { interval: 500 }').poll).toMatchObject({
      intervalMs: 500,
      timeoutMs: 375,
    });
    expect(configFrom('nodes: [a]\npoll: { interval: 1m }').poll).toMatchObject({
      intervalMs: 60_000,
      timeoutMs: 1500,
    });
  });

  it('the services of a node are listed in the order of the topology, not of the configuration file', () => {
    const [node] = configFrom('nodes: [{ name: a, services: [iam, chainfire] }]').inventory.nodes;
    expect(node?.services).toEqual(['chainfire', 'iam']);
  });

  it('an audit file path that begins with ~/ is resolved against the home directory', () => {
    expect(configFrom('nodes: [a]\naudit: { file: ~/audit.jsonl }').audit.file).toBe(
      join(directory, 'home/audit.jsonl'),
    );
  });

  it('the top-level "via" setting applies to each node without a "via" setting of its own', () => {
    const text = 'nodes: [{ name: a, via: direct }, b]\nvia: ssh';
    expect(configFrom(text).inventory.nodes.map(({ via }) => via)).toEqual(['direct', 'ssh']);
    expect(configFrom('nodes: [{ name: a, via: ssh }, b]').inventory.nodes.map(({ via }) => via)).toEqual([
      'ssh',
      undefined,
    ]);
  });

  it('the serverName of a node takes precedence over tls.serverName', () => {
    const { nodes } = configFrom(
      'nodes: [{ name: a, serverName: "x.{node}" }, b]\ntls: { serverName: common }',
    ).inventory;
    expect(nodes.map(({ serverName }) => serverName)).toEqual(['x.a', 'common']);
  });
});

/** Each row: a line that follows "nodes: [a]", then its path, the message and the remedy. */
const MISTAKES: readonly (readonly [string, string, RegExp, RegExp])[] = [
  ['pol: { interval: 2s }', 'pol', /unknown key "pol"/u, /did you mean poll\?/u],
  ['poll: { intervall: 2s }', 'poll.intervall', /unknown key "intervall"/u, /did you mean interval\?/u],
  ['zzz: 1', 'zzz', /unknown key/u, /use one of cluster, topology/u],
  ['poll: { interval: 2x }', 'poll.interval', /"2x" is not a duration/u, /2s, 500ms/u],
  ['poll: { interval: 50ms }', 'poll.interval', /too short/u, /at least 100ms/u],
  [
    'poll: { timeout: 2s }',
    'poll.timeout',
    /must be shorter than the interval \(2000 ms, by default\)/u,
    /shorten/u,
  ],
  ['poll: { interval: 1s, timeout: 3s }', 'poll.timeout', /must be shorter/u, /shorten/u],
  ['via: tunnel', 'via', /"tunnel"/u, /direct/u],
  ['services: { iam: { headers: nope } }', 'services.iam.headers', /no such file/u, /Name: value/u],
  ['services: { iam: { cert: client.pem } }', 'services.iam.cert', /"cert" without "key"/u, /add "key:"/u],
  [
    'services: { iam: { ca: plasmatop.yaml } }',
    'services.iam.ca',
    /contains no PEM certificate/u,
    /openssl/u,
  ],
  ['poll: 2s', 'poll', /must be a block of keys/u, /block/u],
  ['tls: { ca: nope.pem }', 'tls.ca', /"nope.pem" cannot be read: no such file/u, /PEM certificate/u],
  ['tls: { ca: plasmatop.yaml }', 'tls.ca', /contains no PEM certificate/u, /openssl/u],
  ['tls: { ca: . }', 'tls.ca', /it is a directory/u, /PEM certificate/u],
  ['tls: { cert: client.pem }', 'tls.cert', /"cert" without "key"/u, /add "key:"/u],
  ['tls: { key: client-key.pem }', 'tls.key', /"key" without "cert"/u, /add "cert:"/u],
  ['tls: { cert: client.pem, key: client.pem }', 'tls.key', /contains no PEM private key/u, /openssl/u],
  ['tls: { insecure: "yes" }', 'tls.insecure', /must be true or false/u, /true or false/u],
  ['tls: { serverName: "{nod}.x" }', 'tls.serverName', /not a server name/u, /\{node\}/u],
  ['ssh: { config: nope }', 'ssh.config', /cannot be read: no such file/u, /ssh_config/u],
  ['ssh: { user: -x }', 'ssh.user', /not a user name/u, /starting with a letter/u],
  ['ssh: { user: "a b" }', 'ssh.user', /not a user name/u, /letters/u],
  ['ssh: { options: [ConnectTimeout=0] }', 'ssh.options[0]', /not a number of seconds/u, /=30/u],
  [
    'ssh: { options: ["ProxyCommand=nc %h %p"] }',
    'ssh.options[0]',
    /is not allowed here/u,
    /put it in ssh_config/u,
  ],
  ['ssh: { options: ["proxycommand=x"] }', 'ssh.options[0]', /is not allowed here/u, /put it in ssh_config/u],
  [
    'ssh: { options: ["Port=22", "LocalCommand=x"] }',
    'ssh.options[1]',
    /is not allowed here/u,
    /ssh_config/u,
  ],
  ['ssh: { options: ["PermitLocalCommand=yes"] }', 'ssh.options[0]', /is not allowed here/u, /ssh_config/u],
  ['ssh: { options: ["KnownHostsCommand=/bin/x"] }', 'ssh.options[0]', /is not allowed here/u, /ssh_config/u],
  ['ssh: { options: ["Match=exec x"] }', 'ssh.options[0]', /is not allowed here/u, /ssh_config/u],
  ['ssh: { options: ["Include=/tmp/x"] }', 'ssh.options[0]', /is not allowed here/u, /ssh_config/u],
  ['ssh: { options: ["PKCS11Provider=/tmp/x.so"] }', 'ssh.options[0]', /is not allowed here/u, /ssh_config/u],
  ['ssh: { options: [StrictHostKeyChecking=no] }', 'ssh.options[0]', /not allowed here/u, /=yes/u],
  ['ssh: { options: [stricthostkeychecking=accept-new] }', 'ssh.options[0]', /not allowed here/u, /=yes/u],
  ['ssh: { options: [UserKnownHostsFile=/dev/null] }', 'ssh.options[0]', /not allowed here/u, /ssh_config/u],
  ['ssh: { options: [Ciphers=3des-cbc] }', 'ssh.options[0]', /not allowed here/u, /ssh_config/u],
  ['ssh: { options: ["HostName=a;b"] }', 'ssh.options[0]', /could read as code/u, /ssh_config/u],
  ['ssh: { options: ["ProxyCommand x"] }', 'ssh.options[0]', /not an ssh option/u, /Key=value/u],
  ['ssh: { options: [" ProxyCommand=x"] }', 'ssh.options[0]', /not an ssh option/u, /Key=value/u],
  ['ssh: { options: ["Port=22\\nProxyCommand=x"] }', 'ssh.options[0]', /not an ssh option/u, /Key=value/u],
  ['ssh: { options: ["User=a\\e[31m"] }', 'ssh.options[0]', /not an ssh option/u, /Key=value/u],
  ['ssh: { options: ["-oProxyCommand=x"] }', 'ssh.options[0]', /not an ssh option/u, /Key=value/u],
  ['ssh: { options: ["ControlPath=/tmp/x"] }', 'ssh.options[0]', /is not allowed here/u, /allowed are/u],
  [
    'ssh: { options: ["ProxyJump=-oProxyCommand=x"] }',
    'ssh.options[0]',
    /list of jump hosts/u,
    /ProxyJump=/u,
  ],
  ['ssh: { options: ["ProxyJump=-J"] }', 'ssh.options[0]', /list of jump hosts/u, /ProxyJump=/u],
  ['ssh: { options: ["ProxyJump=a;b"] }', 'ssh.options[0]', /list of jump hosts/u, /ProxyJump=/u],
  ['readOnly: maybe', 'readOnly', /must be true or false/u, /true or false/u],
  ['audit: { file: "" }', 'audit.file', /is empty/u, /write a text/u],
  ['cluster: "a\\e]0;x"', 'cluster', /control character/u, /plain text/u],
  ['cluster: 5', 'cluster', /must be text/u, /put it in quotes/u],
  ['topology: nope.yaml', 'topology', /"nope.yaml" cannot be read/u, /plasmacloud/u],
];

const NODE_MISTAKES: readonly (readonly [string, string, RegExp, RegExp])[] = [
  ['{ name: -oProxyCommand=x }', 'name', /not a node name/u, /starting with a letter/u],
  ['{ name: "a b" }', 'name', /not a node name/u, /letters/u],
  ['{ name: "a;reboot" }', 'name', /not a node name/u, /letters/u],
  ['{ name: "a$(id)" }', 'name', /not a node name/u, /letters/u],
  ['{ name: "a\\nb" }', 'name', /not a node name/u, /letters/u],
  ['{ name: "a\\e[0m" }', 'name', /not a node name/u, /letters/u],
  ['{ name: a#b }', 'name', /not a node name/u, /letters/u],
  ['{ name: "a@b" }', 'name', /not a node name/u, /letters/u],
  ['{ name: "" }', 'name', /not a node name/u, /letters/u],
  ['{ address: a }', 'name', /"name" is missing/u, /add "name:"/u],
  ['"a b"', 'name', /"a b" is not a node name/u, /letters/u],
  ['7', '', /must be a block of keys and values/u, /block/u],
  ['{ name: "n:1" }', 'name', /"n:1" is not a valid address/u, /add "address:"/u],
  ['{ name: n, adress: x }', 'adress', /unknown key "adress"/u, /did you mean address\?/u],
  ['{ name: n, address: -x }', 'address', /not an address/u, /host name or an IP address/u],
  ['{ name: n, address: "h:22" }', 'address', /not an address/u, /without port/u],
  ['{ name: n, address: "u@h" }', 'address', /not an address/u, /user/u],
  ['{ name: n, address: "h/../x" }', 'address', /not an address/u, /host name/u],
  ['{ name: n, ssh: -x }', 'ssh', /not a name for ssh/u, /ssh_config/u],
  ['{ name: n, ssh: "-oProxyCommand=x@h" }', 'ssh', /not a name for ssh/u, /ssh_config/u],
  ['{ name: n, ssh: "u@-h" }', 'ssh', /not a name for ssh/u, /ssh_config/u],
  ['{ name: n, ssh: "h -p 1" }', 'ssh', /not a name for ssh/u, /ssh_config/u],
  ['{ name: n, ssh: "h`id`" }', 'ssh', /not a name for ssh/u, /ssh_config/u],
  ['{ name: n, ssh: true }', 'ssh', /not a name for ssh/u, /ssh_config/u],
  ['{ name: n, services: [chianfire] }', 'services[0]', /no service chianfire/u, /did you mean chainfire\?/u],
  ['{ name: n, services: ["-x"] }', 'services[0]', /not a plain name/u, /lower-case/u],
  ['{ name: n, services: iam }', 'services', /must be a list/u, /list/u],
  ['{ name: n, ports: { 2379: 70000 } }', 'ports.2379', /"70000" is not a port/u, /1 to 65535/u],
  ['{ name: n, ports: { 2379: 0 } }', 'ports.2379', /"0" is not a port/u, /1 to 65535/u],
  ['{ name: n, ports: { x: 1 } }', 'ports.x', /"x" is not a port/u, /2379: 21379/u],
  [
    '{ name: n, ports: { 2378: 1 } }',
    'ports.2378',
    /no service of the topology uses port 2378/u,
    /did you mean 2379\?/u,
  ],
  ['{ name: n, via: ssh, ssh: false }', 'via', /"via: ssh" with "ssh: false"/u, /remove one/u],
  ['{ name: n, serverName: "a b" }', 'serverName', /not a server name/u, /certificate/u],
];

describe('a mistake in the configuration file', () => {
  it.each(MISTAKES)(
    'an invalid setting is reported once, with its line number and a remedy: %s',
    (text, path, message, remedy) => {
      chmodSync(write('client.pem', client.cert), 0o600);
      writeKey();
      const reported = problemsIn(`# a comment\nnodes: [a]\n${text}\n`);
      expect(reported).toHaveLength(1);
      expect(reported[0]).toMatchObject({ file: join(directory, 'plasmatop.yaml'), line: 3, path });
      expect(reported[0]?.column).toBeGreaterThanOrEqual(1);
      expect(reported[0]?.message).toMatch(message);
      expect(reported[0]?.remedy).toMatch(remedy);
    },
  );

  it.each(NODE_MISTAKES)(
    'an invalid node entry is reported once, with its position in the node list and a remedy: %s',
    (text, path, message, remedy) => {
      const reported = problemsIn(`cluster: x\nnodes:\n  - first\n  - ${text}\n`);
      expect(reported).toHaveLength(1);
      expect(reported[0]).toMatchObject({ line: 4, path: `nodes[1]${path === '' ? '' : `.${path}`}` });
      expect(reported[0]?.message).toMatch(message);
      expect(reported[0]?.remedy).toMatch(remedy);
    },
  );

  it('a configuration is refused if the node list is missing, is empty or repeats a node', () => {
    expect(problemsIn('cluster: x')).toMatchObject([{ path: 'nodes', message: '"nodes" is missing' }]);
    expect(problemsIn('nodes: []')).toMatchObject([{ path: 'nodes', message: '"nodes" contains no node' }]);
    expect(problemsIn('nodes:\n  - a\n  - b\n  - name: a\n')).toMatchObject([
      { path: 'nodes[2].name', line: 4, column: 11, message: 'node a is listed twice' },
    ]);
  });

  it('five mistakes in one configuration file are all reported in line order, each with a remedy', () => {
    const reported = problemsIn(
      'clustr: x\nnodes:\n  - name: -a\n    adress: b\npoll: { fall: -1 }\nui: 3\n',
    );
    expect(reported.map(({ line }) => line)).toEqual([1, 3, 4, 5, 6]);
    expect(
      formatProblems(reported)
        .split('\n')
        .filter((line) => line.startsWith('  remedy: ')),
    ).toHaveLength(5);
  });

  it('an unknown key with control characters is reported as file:line:column, without the control characters', () => {
    const text = formatProblems(problemsIn('nodes: [a]\n"x\\e]52;c;aGk=\\a": 1\n'));
    expect(text).toMatch(/plasmatop\.yaml:2:1: .*unknown key/u);
    expect(text).not.toMatch(/[\x00-\x09\x0b-\x1f\x7f-\x9f]/u);
  });
});

describe('arbitrary file content', () => {
  it('random text in the configuration file never makes the loader throw, and each refusal has a problem with a remedy', async () => {
    const fragment = fc.oneof(
      fc.constantFrom(
        'nodes',
        'name',
        'poll',
        'tls',
        'ssh',
        'ports',
        'ca',
        '- ',
        ': ',
        '\n',
        '  ',
        '[',
        '{',
        '}',
        ']',
        '&a',
        '*a',
        '!!x',
        '|',
        '"',
        '~',
        '1',
        '__proto__',
        '<<',
      ),
      fc.string({ maxLength: 4 }),
    );
    await fc.assert(
      fc.property(fc.array(fragment, { maxLength: 30 }), (parts) => {
        write('plasmatop.yaml', parts.join(''));
        const loaded = loadConfig(options());
        if (!loaded.ok) {
          expect(loaded.problems.length).toBeGreaterThan(0);
          for (const problem of loaded.problems) expect(problem.remedy).not.toBe('');
        }
      }),
      { numRuns: caseCount(300) },
    );
  });
});
