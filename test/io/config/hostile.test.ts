/**
 * Tests wrong and hostile configuration files. Each is refused with exit code 78, a position and a remedy, and nothing
 * in it runs.
 */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ProgramResult } from '../../e2e/demo-cluster.ts';
import { runInProcess } from '../../e2e/in-process.ts';

/** Returns YAML mappings nested to this depth. */
const nestedYaml = (depth: number): string =>
  Array.from({ length: depth }, (_, level) => `${' '.repeat(level)}a:`).join('\n');

/** Aliases that expand to nine to the power of `levels` values. */
const aliasBomb = (levels: number): string =>
  Array.from({ length: levels }, (_, level) => {
    const item = level === 0 ? 'x' : `*a${level - 1}`;
    return `a${level}: &a${level} [${Array.from({ length: 9 }, () => item).join(', ')}]`;
  }).join('\n');

describe('hostile configuration', () => {
  let directory: string;
  /** A file that exists only if an injected command has run. */
  let markerFile: string;
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'pt-config-'));
    markerFile = join(directory, 'trap-was-sprung');
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  const pathOf = (name: string): string => join(directory, name);
  const writeFile = (name: string, content: string): string => {
    writeFileSync(pathOf(name), content);
    return pathOf(name);
  };
  const expectRefusal = ({ exitCode, stdout, stderr }: ProgramResult): string => {
    expect(stderr).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202e]/);
    expect(stderr).not.toMatch(/^ +at /m);
    expect(stderr).toMatch(/^ {2}remedy: ./m);
    expect({ exitCode, stdout }).toEqual({ exitCode: 78, stdout: '' });
    expect(existsSync(markerFile)).toBe(false);
    return stderr;
  };

  it('plasmatop refuses configured names that look like options or shell code, and gives the line and a remedy for each', async () => {
    const evil = [
      `cluster: "x\\e]52;c;RVZJTA==\\a"`,
      'nodes:',
      `  - name: -oProxyCommand=touch ${markerFile}`,
      `  - name: "$(touch ${markerFile})"`,
      `    address: "10.0.0.1; touch ${markerFile}"`,
      `    ssh: "-oProxyCommand=touch ${markerFile}"`,
      '  - name: node03',
      '    adress: 10.0.0.3',
      `    ssh: "ops@\`touch ${markerFile}\`"`,
      `    services: ["chainfire; touch ${markerFile}", "--now"]`,
      '    ports: { 2379: 99999 }',
      '    serverName: "a b"',
      'ssh:',
      '  user: -l root',
      '  options:',
      `    - ProxyCommand=touch ${markerFile}`,
      `    - Match=exec "touch ${markerFile}"`,
      '    - --',
      '    - ControlPath=/elsewhere',
      'poll: { interval: soon }',
      'audit: { file: "" }',
      'readonly: true',
      '__proto__: { readOnly: false }',
    ];
    const stderr = expectRefusal(await runInProcess(['--config', writeFile('evil.yaml', evil.join('\n'))]));
    const lineNumbers = [...stderr.matchAll(/^\S+evil\.yaml:(\d+):\d+: /gm)].map(([, line]) => Number(line));
    expect(lineNumbers).toEqual([1, 3, 4, 5, 6, 8, 9, 10, 10, 11, 12, 14, 16, 17, 18, 19, 20, 21, 22, 23]);
    expect(stderr.match(/^ {2}remedy: ./gm)).toHaveLength(lineNumbers.length);
    expect(stderr).toContain('did you mean address?');
    expect(stderr).toContain('did you mean readOnly?');
  });

  it('plasmatop refuses hostile units, paths and names in a topology', async () => {
    const evil = JSON.stringify(
      {
        name: 'evil',
        title: 'Evil\u001b[2J',
        levels: [{ number: 1, title: 'One', description: 'one' }],
        services: [
          {
            ...{ name: '--now', title: 'a', level: 1, purpose: 'x', type: 'simple', start: '1s' },
            unit: `a.service; touch ${markerFile}`,
            after: ['--root=/'],
            data: '../etc',
            checks: [
              { id: 'health', kind: 'https', json: true, port: 0, path: '/x HTTP/1.1\r\nHost: evil' },
              { id: 'dns', kind: 'dns', port: 53, query: '-x', address: 'localhost' },
            ],
          },
        ],
      },
      undefined,
      1,
    );
    const topology = writeFile('topology.yaml', evil);
    for (const args of [
      ['--nodes', 'node01', '--topology', topology],
      ['status', '--nodes', 'node01', '--topology', topology],
    ]) {
      const stderr = expectRefusal(await runInProcess(args));
      for (const key of ['title', 'name', 'unit', 'after', 'data', 'port', 'path', 'query', 'address']) {
        expect(stderr).toMatch(new RegExp(`topology\\.yaml:\\d+:\\d+: .*\\b${key}`));
      }
    }
  });

  it.each<[label: string, text: string, expectedError: RegExp]>([
    ['empty', '', /:1:1: .*must be a block of keys and values/],
    ['10 MB long', '  - node\n'.repeat(1_111_111), /larger than 256 KiB/],
    ['one long line', `cluster: ${'x'.repeat(200_000)}\nnodes: [a]`, /longer than 400/],
    ['nested 100,000 brackets deep', `nodes: ${'['.repeat(100_000)}`, /nested too deeply/],
    ['nested 700 indentation levels deep', nestedYaml(700), /unknown key|nested too deeply/],
    ['wrong in every line', `nodes:\n${'  - -x\n'.repeat(20_000)}`, /and 19950 more$/m],
    ['not valid YAML', 'nodes: [a\n\tb: }{', /:\d+:\d+: /],
    ['a self-referencing alias', 'nodes: &a [*a]', /:1:\d+: /],
    ['an alias bomb', aliasBomb(9), /:1:1: .*alias/i],
  ])(
    'a malformed or oversized configuration file is refused with a reason and a remedy (%s)',
    async (_label, text, expectedError) => {
      const path = writeFile('odd.yaml', text);
      expect(expectRefusal(await runInProcess(['status', '--config', path]))).toMatch(expectedError);
    },
  );

  it('plasmatop refuses hostile names in --nodes, and a device, a missing file or an overlong path in --config', async () => {
    for (const nodes of ['-oProxyCommand=x', '$(id)', 'x\u001b[2J'])
      expectRefusal(await runInProcess([`--nodes=${nodes}`]));
    expect(expectRefusal(await runInProcess(['--config', '/dev/zero']))).toMatch(/not a regular file/);
    expect(expectRefusal(await runInProcess(['--config', pathOf('evil.yaml/x')]))).toMatch(/no such file/);
    expect(expectRefusal(await runInProcess(['--config', 'x'.repeat(5000)]))).toMatch(
      /ENAMETOOLONG|too long/,
    );
  });
});
