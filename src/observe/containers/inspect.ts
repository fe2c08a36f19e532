/**
 * Reads the state of containers with `docker inspect`. A template selects the fields on the node, so that the
 * environment of a container, its arguments and its other labels never leave it.
 */

import { CONTAINER_UNIT, containerName, containerUnit } from '../../model/containers.ts';
import { isJsonObject, parseJson } from '../../model/json.ts';
import { sanitiseLine, sanitiseMessage } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import { type Lines, marker, splitAtMarkers } from '../collect/parts.ts';
import { SCRIPT_TIMEOUT_MS, scriptCommand } from '../collect/scripts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { asOneLine } from '../files/awk-programs.ts';
import { baseName } from '../software/unit-files.ts';
import { DOCKER, DOCKER_RUNS, MAY_USE_DOCKER } from './docker.ts';

/** A port of the node that Docker forwards to the port `target` of a container. */
export type PublishedPort = {
  readonly host: string;
  readonly port: number;
  readonly target: number;
  readonly protocol: 'tcp' | 'udp';
};

/** The place of a container in its Compose project. `awaitsEnd`: the dependency is a job that must have finished. */
export type ComposeRole = {
  readonly project: string;
  readonly service: string;
  readonly number: number;
  readonly folder: string;
  readonly isOneOff: boolean;
  readonly dependsOn: readonly { readonly service: string; readonly awaitsEnd: boolean }[];
};

/** One container, with sanitised texts. Times are on the node's wall clock, ms. */
export type Container = {
  readonly unit: UnitName;
  /** 64 hexadecimal digits. */
  readonly id: string;
  /** The last part of the image's name, without its tag. */
  readonly image: string;
  /** The name of the program with which it starts. */
  readonly program: string;
  readonly hasArguments: boolean;
  /** Docker's word: `created`, `running`, `paused`, `restarting`, `removing`, `exited` or `dead`. */
  readonly status: string;
  readonly pid: number;
  readonly exitCode: number;
  readonly error: string;
  readonly wasOomKilled: boolean;
  /** In bytes; 0 without a limit. */
  readonly memoryLimit: number;
  readonly restarts: number;
  /** `no`, `always`, `unless-stopped` or `on-failure`. */
  readonly restartPolicy: string;
  /** It shares its network neither with its node nor with another container. */
  readonly hasOwnNetwork: boolean;
  /** Docker removes it when it ends. */
  readonly isAutoRemoved: boolean;
  /** It was started from a terminal, and is attached to it. */
  readonly isInteractive: boolean;
  /** `starting`, `healthy` or `unhealthy`; empty without a health check. */
  readonly health: string;
  /** The message of the last health check, while that fails. */
  readonly healthOutput: string;
  /** While it does not run, these are the fixed ports that it would publish. */
  readonly ports: readonly PublishedPort[];
  readonly compose: ComposeRole | undefined;
  readonly createdMs: number | undefined;
  readonly startedMs: number | undefined;
  readonly finishedMs: number | undefined;
  readonly counters: { readonly cpuMs?: number | undefined; readonly memory?: number | undefined };
};

export type DockerReading =
  | { readonly kind: 'stopped' | 'denied' | 'no-answer' }
  | {
      readonly kind: 'read';
      /** The node's wall clock, and the time of its boot on that clock, ms. */
      readonly nowMs: number;
      readonly bootMs: number;
      readonly containers: readonly Container[];
    };

const composeLabel = (name: string): string => `(index .Config.Labels "com.docker.compose.${name}")`;

/** The keys of the JSON that the template prints, each with its expression. */
const TEMPLATE_FIELDS = {
  id: '.ID',
  name: '.Name',
  image: '.Config.Image',
  path: '.Path',
  argumentCount: '(len .Args)',
  created: '.Created',
  status: '.State.Status',
  pid: '.State.Pid',
  exitCode: '.State.ExitCode',
  error: '.State.Error',
  oom: '.State.OOMKilled',
  started: '.State.StartedAt',
  finished: '.State.FinishedAt',
  restarts: '.RestartCount',
  policy: '.HostConfig.RestartPolicy.Name',
  memory: '.HostConfig.Memory',
  network: '.HostConfig.NetworkMode',
  autoRemove: '.HostConfig.AutoRemove',
  attached: '.Config.AttachStdin',
  bindings: '.HostConfig.PortBindings',
  ports: '.NetworkSettings.Ports',
  project: composeLabel('project'),
  service: composeLabel('service'),
  number: composeLabel('container-number'),
  folder: composeLabel('project.working_dir'),
  oneOff: composeLabel('oneoff'),
  dependsOn: composeLabel('depends_on'),
};

const HEALTH_FIELDS =
  '{{with .State.Health}},"health":{{json .Status}}{{if eq .Status "unhealthy"}},"checks":{{json .Log}}{{end}}{{end}}';

const TEMPLATE = `{${Object.entries(TEMPLATE_FIELDS)
  .map(([key, expression]) => `"${key}":{{json ${expression}}}`)
  .join(',')}${HEALTH_FIELDS} }`;

/** Beside all containers that run, only so many of the newest others are read. */
const MAX_RECENT = 300;
const SCOPES = '/sys/fs/cgroup/system.slice/docker-*.scope';

/** Takes the names of containers; without any, it reads all. Errors go to the output, which shows what is missing. */
export const INSPECT_SCRIPT = asOneLine(`
  ${DOCKER_RUNS} || { echo ${marker('stopped')}; exit; };
  ${MAY_USE_DOCKER} || { echo ${marker('denied')}; exit; };
  if [ $# -eq 0 ]; then
    ids=$(${DOCKER} ps -q && ${DOCKER} ps -aq -n ${MAX_RECENT}) || exit;
    set -- $(printf '%s\\n' $ids | sort -u);
  fi;
  echo ${marker('containers')};
  [ $# -eq 0 ] || ${DOCKER} container inspect --format '${TEMPLATE}' -- "$@" 2>&1 || [ $? -eq 1 ] || exit;
  echo ${marker('clock')}; date +%s.%N; read -r uptime rest </proc/uptime; echo "$uptime";
  echo ${marker('usage')}; grep -sH -e '^usage_usec' -e '^[0-9]' ${SCOPES}/cpu.stat ${SCOPES}/memory.current;
  echo ${marker('end')}`);

const NAME_CHARS = 100;
const MESSAGE_CHARS = 400;
const MAX_PORTS = 64;

type Json = Readonly<Record<string, unknown>>;

const textOf = (value: unknown, maxChars = NAME_CHARS): string =>
  typeof value === 'string' ? sanitiseLine(value, maxChars) : '';
const countOf = (value: unknown): number => (Number.isSafeInteger(value) ? Math.max(0, Number(value)) : 0);

/** Docker writes the year 1 for an event that has not occurred. */
const timeOf = (value: unknown): number | undefined => {
  const ms = Date.parse(textOf(value));
  return ms > 0 ? ms : undefined;
};

const isPort = (port: number): boolean => Number.isInteger(port) && port >= 1 && port <= 65_535;

/** Parses `{"80/tcp":[{"HostIp":"","HostPort":"8080"}]}`. */
const portsIn = (map: unknown): readonly PublishedPort[] =>
  Object.entries(isJsonObject(map) ? map : {})
    .slice(0, 1000)
    .flatMap(([key, bindings]) => {
      const [target, protocol] = key.split('/');
      if (!Array.isArray(bindings) || (protocol !== 'tcp' && protocol !== 'udp')) return [];
      return bindings.filter(isJsonObject).map(({ HostIp, HostPort }): PublishedPort => {
        const host = /^[0-9a-f.:]{2,45}$/u.test(textOf(HostIp)) ? textOf(HostIp) : '0.0.0.0';
        return { host, port: Number(HostPort), target: Number(target), protocol };
      });
    })
    .filter(({ port, target }) => isPort(port) && isPort(target))
    .slice(0, MAX_PORTS);

/** The label `depends_on` has the form `db:service_healthy:false,cache:service_started:false`. */
const composeRoleOf = (json: Json): ComposeRole | undefined => {
  const [project, service] = [textOf(json.project), textOf(json.service)];
  if (project === '' || service === '') return undefined;
  const dependsOn = textOf(json.dependsOn, 4000)
    .split(',')
    .flatMap((entry) => {
      const [name, condition] = entry.split(':');
      return name ? { service: name, awaitsEnd: condition === 'service_completed_successfully' } : [];
    });
  return {
    project,
    service,
    number: Number(textOf(json.number)) || 1,
    folder: textOf(json.folder, MESSAGE_CHARS),
    isOneOff: json.oneOff === 'True',
    dependsOn,
  };
};

/** A check prints its conclusion last. */
const healthOutputOf = (checks: unknown): string => {
  const last: unknown = Array.isArray(checks) ? checks.at(-1) : undefined;
  const output = isJsonObject(last) && typeof last.Output === 'string' ? last.Output : '';
  return sanitiseMessage(
    output
      .trim()
      .split(/[\r\n]/u)
      .at(-1) ?? '',
    MESSAGE_CHARS,
  );
};

const countersOf = (id: string, usageLines: Lines): Container['counters'] => {
  const counterIn = (file: string): number | undefined => {
    const line = usageLines.find((one) => one.includes(`docker-${id}.scope/${file}:`));
    return Number(/[: ](\d{1,19})$/u.exec(line ?? '')?.[1]) || undefined;
  };
  const cpuUs = counterIn('cpu.stat');
  return { cpuMs: cpuUs && cpuUs / 1000, memory: counterIn('memory.current') };
};

const containerOf = (json: Json, usageLines: Lines): Container | [] => {
  const id = textOf(json.id);
  const unit = containerUnit(textOf(json.name, 300).slice(1));
  if (!/^[0-9a-f]{64}$/u.test(id) || !CONTAINER_UNIT.test(unit) || unit.includes('..')) return [];
  const activePorts = portsIn(json.ports);
  return {
    unit,
    id,
    image: baseName(textOf(json.image, MESSAGE_CHARS).replace(/@.*/u, '')).replace(/:.*/u, ''),
    program: baseName(textOf(json.path)),
    hasArguments: json.argumentCount !== 0,
    status: textOf(json.status),
    pid: countOf(json.pid),
    exitCode: countOf(json.exitCode),
    error: typeof json.error === 'string' ? sanitiseMessage(json.error, 2 * MESSAGE_CHARS) : '',
    wasOomKilled: json.oom === true,
    memoryLimit: countOf(json.memory),
    restarts: countOf(json.restarts),
    restartPolicy: textOf(json.policy) || 'no',
    hasOwnNetwork: !/^(?:$|host$|container:)/u.test(textOf(json.network)),
    isAutoRemoved: json.autoRemove === true,
    isInteractive: json.attached === true,
    health: textOf(json.health),
    healthOutput: healthOutputOf(json.checks),
    // In the network of its node, a container keeps its bindings, but Docker ignores them.
    ports: activePorts.length > 0 || json.network === 'host' ? activePorts : portsIn(json.bindings),
    compose: composeRoleOf(json),
    createdMs: timeOf(json.created),
    startedMs: timeOf(json.started),
    finishedMs: timeOf(json.finished),
    counters: countersOf(id, usageLines),
  };
};

const SECTIONS = ['stopped', 'denied', 'containers', 'clock', 'usage', 'end'];

/** Parses the output of `INSPECT_SCRIPT`. After any error but a missing container, nothing counts as read. */
export const parseInspection = (stdout: string): DockerReading => {
  const sections = new Map(splitAtMarkers(stdout, SECTIONS).map(({ name, lines }) => [name, lines]));
  const refusal = (['stopped', 'denied'] as const).find((name) => sections.has(name));
  if (refusal !== undefined) return { kind: refusal };
  const lines = sections.get('containers') ?? [];
  const [nowMs = 0, uptimeMs = 0] = (sections.get('clock') ?? []).map(
    (line) => Number.parseFloat(line) * 1000,
  );
  const isExpected = (line: string): boolean => /^(?:$|\{|WARNING)|no such (?:container|object)/iu.test(line);
  if (!sections.has('end') || !lines.every(isExpected) || !(nowMs > 0 && uptimeMs > 0))
    return { kind: 'no-answer' };
  const containers = lines
    .map(parseJson)
    .filter(isJsonObject)
    .flatMap((json) => containerOf(json, sections.get('usage') ?? []));
  return { kind: 'read', nowMs: Math.round(nowMs), bootMs: Math.round(nowMs - uptimeMs), containers };
};

/** Reads these containers or, without any, all that run and the newest others. Never rejects. */
export const inspectContainers = async (
  shell: NodeShell,
  units: readonly UnitName[] = [],
): Promise<DockerReading> => {
  const stdout = await shell.stdout(scriptCommand(INSPECT_SCRIPT, units.map(containerName)), {
    timeoutMs: SCRIPT_TIMEOUT_MS,
    maxBytes: 8 * 1024 ** 2,
  });
  return parseInspection(stdout);
};

/** Compose creates the successor of a container under such a name, and renames it once the old one is removed. */
export const replacedUnitOf = ({ unit, status }: Container): UnitName | undefined => {
  const name = /^[0-9a-f]{12}_(.+)$/u.exec(containerName(unit))?.[1];
  return name === undefined || status !== 'created' ? undefined : containerUnit(name);
};
