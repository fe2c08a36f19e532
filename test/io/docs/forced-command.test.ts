/**
 * Runs share/plasmatop-read-only, an sshd forced command, in a real shell. It must allow the commands with which the
 * console reads a node, and refuse all others with exit code 126.
 */

import { execFile, execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { release, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { FINGERPRINT_PARTS } from '../../../src/discovery/last-result.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import type { NodeUnits } from '../../../src/model/observation.ts';
import { remoteCommand } from '../../../src/model/text/shell-quote.ts';
import { partsLine } from '../../../src/observe/collect/parts.ts';
import { catCommand, statusCommand } from '../../../src/observe/collect/read-file.ts';
import { scriptCommand } from '../../../src/observe/collect/scripts.ts';
import { shellOn } from '../../../src/observe/collect/shell.ts';
import { LOGS_SCRIPT } from '../../../src/observe/containers/container-logs.ts';
import { INSPECT_SCRIPT } from '../../../src/observe/containers/inspect.ts';
import { listenersCommand } from '../../../src/observe/containers/listeners.ts';
import { hintCommands } from '../../../src/observe/files/finder.ts';
import { ANY_DAYS, listCommand } from '../../../src/observe/files/listing.ts';
import { readCommand } from '../../../src/observe/files/read-ranges.ts';
import { knownLinesCommand } from '../../../src/observe/files/search-known-lines.ts';
import { FOLLOW_UP_SCRIPT } from '../../../src/observe/follow-ups/script.ts';
import { LIST_PROCESSES, readActivity } from '../../../src/observe/host/activity.ts';
import { accessCommand, planDisks } from '../../../src/observe/host/disk-commands.ts';
import { HANG_SURVEY_PARTS, PROGRAM_NAMES_COMMAND } from '../../../src/observe/host/host-collector.ts';
import { hostCommand } from '../../../src/observe/host/host-command.ts';
import { SHUTDOWN_PARTS } from '../../../src/observe/host/shutdown.ts';
import { backendsCommand } from '../../../src/observe/journal/balancer-backends.ts';
import { queryCommand } from '../../../src/observe/journal/journal-query.ts';
import { literalPattern, searchCommand } from '../../../src/observe/journal/journal-search.ts';
import { journalctl } from '../../../src/observe/journal/journalctl.ts';
import { LISTENERS_PARTS } from '../../../src/observe/poll/passive-port-checks.ts';
import { diagnosticsParts } from '../../../src/observe/processes/diagnostics.ts';
import { cgroupCommand, LIMIT_PARTS } from '../../../src/observe/processes/limits.ts';
import { pm2LogParts } from '../../../src/observe/processes/managed-programs.ts';
import {
  ADDRESS_PARTS,
  FEW_CONNECTIONS_PARTS,
  processCommands,
} from '../../../src/observe/processes/process-stats.ts';
import { PROCESSES_COMMAND } from '../../../src/observe/processes/table.ts';
import { replayCommand } from '../../../src/observe/processes/title-positions.ts';
import { titlesCommand } from '../../../src/observe/processes/titles.ts';
import { configurationCommand } from '../../../src/observe/servers/read-configuration.ts';
import { readServers } from '../../../src/observe/servers/read-servers.ts';
import { CONNECTIONS_PARTS, LISTENING_PARTS } from '../../../src/observe/sockets/tables.ts';
import { ABANDONED_COMMAND } from '../../../src/observe/sockets/unused-ports.ts';
import { CHANGES_COMMAND, RPM_COMMAND } from '../../../src/observe/software/changes.ts';
import { readManifest } from '../../../src/observe/software/manifest.ts';
import { unitLinksCommand } from '../../../src/observe/software/nixos-activations.ts';
import { readVersions } from '../../../src/observe/software/versions.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';
import { accountsCommand } from '../../../src/observe/sudo/sudo-log.ts';
import { showCommand } from '../../../src/observe/systemd/properties.ts';
import { relationsCollector } from '../../../src/observe/systemd/relations.ts';
import { snapshotCommand } from '../../../src/observe/systemd/snapshot.ts';
import { SOCKET_UNITS_LINE } from '../../../src/observe/systemd/socket-units.ts';
import { changesQuery } from '../../../src/observe/systemd/unit-history.ts';
import { FILES_COMMAND, UNIT_LIST_PARTS } from '../../../src/observe/systemd/unit-list.ts';
import { ACCOUNT_COMMAND, LINGERING_PARTS } from '../../../src/observe/systemd/user-units.ts';
import { collectorOn } from '../../helpers/collector.ts';
import { configuredNode, systemctlShowOutput, UNIT } from '../../helpers/configured-node.ts';

const filter = fileURLToPath(new URL('../../../share/plasmatop-read-only', import.meta.url));
const units = builtinTopology().services.map(({ unit }) => unit);

const diskCommands = (folders: readonly string[], isBusybox = false, processes: readonly string[] = []) =>
  planDisks({ mounts: ['/'], folders, isBusybox, processes, hanging: new Map(), nowMs: 0 }).toRun;

/** Returns the per-disk commands that are used while the combined command still hangs. */
const perDiskCommands = (isBusybox: boolean) =>
  diskCommands(
    [],
    isBusybox,
    diskCommands([], isBusybox).map(({ argv }) => argv.join(' ')),
  );

const countRequestsCommand = (source: string): string =>
  remoteCommand(readCommand([{ source, from: 0, bytes: 100 }]));

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'plasmatop-filter-'));
  // These commands only print how they were called, so the tests do not need systemd.
  for (const name of [
    'systemctl',
    'journalctl',
    'systemd-stdio-bridge',
    'sudo',
    'rm',
    'id',
    'ss',
    'ps',
    'rpm',
    'docker',
  ]) {
    writeFileSync(join(directory, name), `#!/bin/sh\necho "ran ${name} $*"\n`);
    chmodSync(join(directory, name), 0o755);
  }
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Passes a command line to the filter, as sshd does. */
const runFiltered = async (
  line: string,
): Promise<{ readonly code: number; readonly output: string; readonly errors?: string }> => {
  const env = { PATH: `${directory}:/usr/bin:/bin`, XDG_RUNTIME_DIR: directory, SSH_ORIGINAL_COMMAND: line };
  try {
    const { stdout, stderr } = await promisify(execFile)(filter, { env });
    return { code: 0, output: stdout, errors: stderr };
  } catch (error) {
    const { code, stdout } = error as { readonly code: number; readonly stdout: string };
    return { code, output: stdout };
  }
};

describe('the forced command', () => {
  it.each([
    [
      'a systemd snapshot',
      snapshotCommand(units),
      /ran systemctl show -p Version[\s\S]*ran systemctl list-jobs/,
    ],
    [
      'all instances of a template unit',
      snapshotCommand(units, [], ['worker@*.service']),
      /ran systemctl list-units --all .* worker@\*\.service/,
    ],
    [
      'a unit whose name has an escaped character',
      snapshotCommand(['worker@a\\x2db.service']),
      /ran systemctl show .* worker@a\\x2db\.service/,
    ],
    [
      'all units',
      partsLine(UNIT_LIST_PARTS),
      /ran systemctl list-units --all[\s\S]*ran systemctl show --all/,
    ],
    ['the fingerprint of a node', partsLine(FINGERPRINT_PARTS), /ran systemctl show[\s\S]*plasmatop:end/],
    ['the status of a unit', remoteCommand(statusCommand('iam.service')), /ran systemctl status/],
    ['the list of unit files', remoteCommand(FILES_COMMAND), /ran systemctl list-unit-files/],
    [
      'the journal',
      remoteCommand(journalctl({ units, follow: true, boot: 0, lines: 200 })),
      /ran journalctl .*chainfire\.service/,
    ],
    [
      'journal lines matching arbitrary text',
      remoteCommand(searchCommand({ pattern: literalPattern("it's; $(ü)|"), withinMs: 1, lines: 1 }, [])),
      /ran journalctl .*--grep=/,
    ],
    [
      'the backends of HAProxy',
      remoteCommand(backendsCommand('a'.repeat(32), 1)),
      /ran journalctl .*--grep=/,
    ],
    [
      'the history of units',
      remoteCommand(queryCommand(changesQuery(units, 86_400_000))),
      /ran journalctl .*--since=-86400s .*UNIT=chainfire\.service/,
    ],
    [
      'host resources',
      hostCommand(diskCommands(['/var/lib', '/tmp'])),
      /MemTotal[\s\S]*stat:cpu [\s\S]*plasmatop:disks[\s\S]*\n\/tmp +\/[\s\S]*ran systemctl list-units/,
    ],
    ['disk usage with busybox df', hostCommand(diskCommands(['/var/lib'], true)), /% \/[\s\S]*\d,\/var\/lib/],
    ['a unit file', remoteCommand(catCommand({ unit: 'iam.service' })), /ran systemctl cat -- iam\.service/],
    ['hanging mounts and processes', partsLine(HANG_SURVEY_PARTS), /plasmatop:mounts\n\d+ /],
    ['each disk separately', hostCommand(perDiskCommands(false)), /\d \/\n/],
    ['each disk separately with busybox df', hostCommand(perDiskCommands(true)), /% \/\n/],
    ['recent software changes', `${CHANGES_COMMAND}; ${RPM_COMMAND}`, /\n[+-]\d{4}\n[\s\S]*ran rpm -qa/],
    [
      'NixOS unit links',
      `${remoteCommand(unitLinksCommand('/nix/store/0a-nixos-system-a-25.05'))}; echo plasmatop:end`,
      /plasmatop:end/,
    ],
    ['account names for the sudo log', remoteCommand(accountsCommand(['0'])), /^root:/],
    ['listening ports', partsLine(LISTENERS_PARTS), /ran ss -n -t state listening/],
    ['the diagnostics', partsLine(diagnosticsParts(units, [process.pid])), /TasksMax[\s\S]*ran ss/],
    [
      'access to mounts, and /etc/fstab',
      hostCommand([accessCommand(['--', '/'])], false, ['fstab', 'optional']),
      /% \/\n[\s\S]*plasmatop:optional/,
    ],
    [
      'the workers of a process',
      remoteCommand('ps -ww -o pid,args -p 12 --ppid 12'.split(' ')),
      /ran ps -ww/,
    ],
    ['container scopes', remoteCommand(showCommand({}, ['docker-*.scope'])), /docker-\*\.scope/],
    [
      'the titles of processes',
      remoteCommand(titlesCommand([{ rules: { program: 'postgres' } }])),
      /ran ps -ww/,
    ],
    [
      'the replay of a replica',
      remoteCommand(replayCommand(`${process.pid}`, '/etc/postgresql/17/main')),
      /^State:/,
    ],
    [
      'the known lines of a log',
      remoteCommand(
        knownLinesCommand([
          {
            unit: 'a.service',
            bytes: 0,
            rules: { faults: [{ kind: 'a', has: "^can't (save|write)$", message: 'a', remedy: 'a' }] },
          },
        ]),
      ),
      /^plasmatop:log/,
    ],
    ['the log of pm2', partsLine(pm2LogParts('/home/app/.pm2/pm2.log')), /plasmatop:end/],
    ['the process list', remoteCommand(PROCESSES_COMMAND), /ran ps -e/],
    [
      'process statistics',
      partsLine({ processes: processCommands([process.pid]), ...ADDRESS_PARTS, ...FEW_CONNECTIONS_PARTS }),
      /State:[\s\S]*open files[\s\S]*fd:\d[\s\S]*ran ss/,
    ],
    ['the names of all programs', remoteCommand(PROGRAM_NAMES_COMMAND), /ran ps/],
    ['the work that a reboot would interrupt', partsLine(SHUTDOWN_PARTS), /\/proc\/locks,\d/],
    ['the accounts that linger', partsLine(LINGERING_PARTS), /plasmatop:end/],
    ['the ssh account', remoteCommand(ACCOUNT_COMMAND), /ran id -un/],
    ['the list of log files', remoteCommand(listCommand(['/var/log'], 3)), /^/],
    ['a named log file', remoteCommand(listCommand(['/var/log/'], 0, ANY_DAYS)), /^/],
    ['log file settings', partsLine({ all: hintCommands(['/etc/nginx']) }), /plasmatop:end/],
    [
      'request counts from an access log',
      countRequestsCommand('/var/log/none.log'),
      /plasmatop:range\nread 0 0/,
    ],
    ['queued connections', remoteCommand(ABANDONED_COMMAND), /ran ss/],
    ['listening sockets', partsLine(LISTENING_PARTS), /ran ss/],
    ['open connections', partsLine(CONNECTIONS_PARTS), /plasmatop:end/],
    ['file locks', partsLine(LIMIT_PARTS), /plasmatop:end/],
    [
      'cgroup limits',
      partsLine({ all: [cgroupCommand(['/system-db\\x2dpool.slice/db@1.service', '/system.slice'])] }),
      /plasmatop:end/,
    ],
    [
      'the state of containers',
      remoteCommand(scriptCommand(INSPECT_SCRIPT)),
      /plasmatop:(?:denied|containers)/,
    ],
    [
      'the log of a container',
      remoteCommand(scriptCommand(LOGS_SCRIPT, ['0', '5', '5', 'web', '60s'])),
      /ran docker \S+ logs/,
    ],
    [
      'the sockets of a container',
      remoteCommand(listenersCommand([process.pid]).slice(0, -1)),
      /local_address/,
    ],
    ['a follow-up', remoteCommand(scriptCommand(FOLLOW_UP_SCRIPT, ['path', '/etc'])), /part 755 0 0 root/],
    ['the socket units', SOCKET_UNITS_LINE, /ran systemctl show --all/],
    ['the system bus', 'systemd-stdio-bridge', /ran systemd-stdio-bridge/],
  ])('the forced command allows a read-only command of the console (%s)', async (_, line, output) => {
    const result = await runFiltered(line);
    expect(result.output).toMatch(output);
    expect(result.code).toBe(0);
  });

  it('the forced command allows reading unit dependencies, both in bulk and per unit', async () => {
    const results: Awaited<ReturnType<typeof runFiltered>>[] = [];
    const runLine = async (line: string) => {
      results.push(await runFiltered(line));
      return { ok: true, exitCode: 1, stdout: '' };
    };
    await collectorOn(relationsCollector, { runLine }, { units })();
    const allowed = { code: 0, output: expect.stringMatching(/ran systemctl show .*chainfire\.service/) };
    expect(results).toMatchObject([allowed, allowed]);
  });

  it('the forced command allows reading the processes and counters of a node', async () => {
    const runLine = async (line: string) => {
      const { code, output } = await runFiltered(line);
      const isListing = output === `ran ${LIST_PROCESSES.join(' ')}\n`;
      const stdout = isListing ? execFileSync('ps', LIST_PROCESSES.slice(1), { encoding: 'utf8' }) : output;
      return { ok: true, exitCode: code, stdout, stderr: '' };
    };
    const shell = shellOn({
      run: (argv: string[]) => runLine(remoteCommand(argv)),
    } as unknown as SshConnection);
    const testProcess = { pid: process.pid, command: expect.stringContaining('vitest') };
    const result = await readActivity(shell, undefined);
    expect(result).toMatchObject({
      activity: {
        kernel: release(),
        processes: expect.arrayContaining([expect.objectContaining(testProcess)]),
      },
    });
    expect(typeof result !== 'string' && result.counters.get(`cpu ${process.pid}`)).toBeGreaterThan(0);
  });

  it('the forced command allows hashing the program and configuration files of a unit', async () => {
    const pathOf = (name: string): string => join(directory, name);
    writeFileSync(pathOf('app.conf'), 'port = 1\n');
    const unit = (name: string, argv: string): string =>
      `Id=${name}\nInvocationID=a1\nMainPID=1\nExecMainStartTimestampMonotonic=1\nExecStart={ path=${argv.split(' ')[0]} ; argv[]=${argv} ; }\n\n`;
    const showOutput =
      unit('a.service', `/bin/sh ${pathOf('id')} --config=${pathOf('app.conf')} ${pathOf('rm')}`) +
      unit('b.service', pathOf('gone'));
    const connection = {
      runLine: async (line: string) => {
        const { code, output, errors } = await runFiltered(line);
        const stdout = output.replace(/^ran systemctl.*\n/mu, showOutput);
        return { ok: true, exitCode: code, stdout, stderr: errors ?? '', truncated: false, durationMs: 0 };
      },
    } as unknown as SshConnection;
    const [script, missingProgram] =
      (await readManifest(shellOn(connection), ['a.service', 'b.service'], systemClock))?.units ?? [];
    const hash = expect.stringMatching(/^[\da-f]{16}$/u);
    const changedMs = expect.any(Number);
    expect(script).toEqual({
      invocation: 'a1',
      unit: 'a.service',
      parts: [
        { path: pathOf('app.conf'), role: 'configuration', hash, changedMs, isNewer: true },
        { path: pathOf('id'), role: 'program', hash, changedMs, isNewer: true },
      ],
    });
    expect(missingProgram).toEqual({
      invocation: 'a1',
      unit: 'b.service',
      parts: [{ path: pathOf('gone'), role: 'program' }],
      isProgramMissing: true,
    });
    const forPlan = await readManifest(shellOn(connection), ['a.service'], systemClock, undefined, []);
    expect(forPlan?.units[0]?.parts.map((part) => part.hash)).toEqual([hash, undefined]);
  });

  it('the forced command allows reading the versions of services, and what has changed since their start', async () => {
    const showOutput =
      'Id=a.service\nMainPID=1\nExecStart={ path=/usr/bin/find ; argv[]=/usr/bin/find ; }\n\n';
    const refused: string[] = [];
    const runLine = async (line: string) => {
      const { code, output, errors = '' } = await runFiltered(line);
      if (code === 126) refused.push(line);
      return {
        ok: true,
        exitCode: code,
        stdout: output.replace(/^ran systemctl.*\n/mu, showOutput),
        stderr: errors,
      };
    };
    const connection = {
      runLine,
      run: (argv: string[]) => runLine(remoteCommand(argv)),
    } as unknown as SshConnection;
    const snapshot = { bootId: 'b1', units: [{ unit: 'a.service' }] } as unknown as NodeUnits;
    const versions = await readVersions(shellOn(connection), snapshot, systemClock);
    expect(refused).toEqual([]);
    expect(versions).toMatchObject({ kernel: release(), units: [{ unit: 'a.service' }] });
  });

  it('the forced command refuses a file listing that leaves /var/log or has an extra option', async () => {
    const listFilesCommand = (...starts: readonly string[]): string => remoteCommand(listCommand(starts, 1));
    const lines = [
      listFilesCommand('/var/log', '/etc'),
      listFilesCommand('/var/log/../../etc'),
      listFilesCommand('/var/log', '-ls'),
      `${listFilesCommand('/var/log')} -ls`,
    ];
    for (const line of lines) expect(await runFiltered(line)).toEqual({ code: 126, output: '' });
  });

  it('the forced command refuses a request-counting script that is modified or reads a file outside /var/log', async () => {
    const line = countRequestsCommand('/var/log/a.log');
    const others = [line.replace('shift', 'id; shift'), `${line}; id`, `${line}\nid`];
    for (const variant of [
      ...others,
      countRequestsCommand('/etc/hostname'),
      countRequestsCommand('/var/log/../../etc/hostname'),
    ])
      expect(await runFiltered(variant)).toEqual({ code: 126, output: '' });
  });

  it.each([
    ['nginx -c', 'http { server { listen 81; } }'],
    ['httpd -f', 'Listen 81'],
    ['haproxy -f', 'listen a\nbind :81'],
  ])(
    'the forced command allows reading the configuration of a web server or proxy (%s)',
    async (command, text) => {
      const node = configuredNode(systemctlShowOutput(`${command} ROOT/main`), { main: text });
      const servers = await readServers(node.shellWith(undefined, readFileSync(filter, 'utf8')), [UNIT]);
      expect(servers?.get(UNIT)?.configuration?.sites).toMatchObject([{ port: 81 }]);
    },
  );

  it('the forced command refuses the script that reads the nginx configuration if the script is modified or not given a single system unit', async () => {
    const readConfigCommand = (unit: string): string => remoteCommand(configurationCommand('nginx', unit));
    const line = readConfigCommand(UNIT);
    const changed = [line.replace('BEGIN {', 'BEGIN { print 1;'), `${line}; id`, `${line}\nid`, `${line} b`];
    for (const variant of [
      ...changed,
      ...['/etc/hostname', 'user/a.service', '-f', 'a=b', '*'].map(readConfigCommand),
    ])
      expect(await runFiltered(variant)).toEqual({ code: 126, output: '' });
  });

  it('the forced command refuses a script for containers or follow-ups that is modified or has unusual arguments', async () => {
    const line = remoteCommand(scriptCommand(INSPECT_SCRIPT, ['web']));
    const others = [['a b'], ['a=b'], ['/etc/../root']].map((args) =>
      remoteCommand(scriptCommand(FOLLOW_UP_SCRIPT, args)),
    );
    for (const variant of [line.replace('inspect', 'restart'), `${line}; id`, `${line}\nid`, ...others])
      expect(await runFiltered(variant)).toEqual({ code: 126, output: '' });
  });

  it('the forced command leaves a glob unexpanded, so that no file names are revealed', async () => {
    expect((await runFiltered('echo plasmatop: /*')).output).toBe('plasmatop: /*\n');
  });

  it.each([
    'sudo -n systemctl restart -- chainfire.service',
    'systemctl restart -- chainfire.service',
    'systemctl show x; rm -rf x',
    'systemctl show x;rm x',
    "systemctl show 'a;rm x'",
    'systemctl show a\\;rm x',
    "systemctl show '\\';rm x",
    'systemctl show $(id)',
    'systemctl show `id`',
    'systemctl show x | id',
    'systemctl show x && id',
    'systemctl show x & id',
    'systemctl show x > y',
    'systemctl show x\nid',
    'journalctl --no-pager --disk-usage',
    "journalctl --no-pager '--disk'-usage",
    'journalctl --no-pager \\--disk-usage',
    'systemctl show --quiet x',
    'systemctl show -p -- --quiet x',
    "echo plasmatop:'; echo plasmatop:'",
    'echo plasmatop:\\; true',
    'cat /etc/passwd',
    'docker ps',
    'docker --host=unix:///run/docker.sock restart -- web',
    'head -v -n 100 -- /proc/1/environ',
    'timeout -s KILL 5 sh -c id',
    'ps -ww -o pid,args -p 12 --ppid 12 -A',
    "timeout -s KILL 5 env 'LC_ALL=C' id",
    "timeout -s KILL 5 env 'LC_ALL=C' find -L /etc -delete -maxdepth 4 -type f -size -1024k",
    "timeout -s KILL 5 env 'LC_ALL=C' rpm -qf /bin/sh --pipe id",
    'timeout -s KILL 5 head -c 131073 -- /etc/passwd',
    'grep -s -e State: -e open.files -- /proc/1/status /etc/passwd',
    'id',
    '',
    ' ; id',
  ])(
    'the forced command refuses a command line outside its allowlist with exit code 126 (%j)',
    async (line) => {
      expect(await runFiltered(line)).toEqual({ code: 126, output: '' });
    },
  );
});
