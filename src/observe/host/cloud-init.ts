/** Collects cloud-init's own result, because its units also succeed if it has skipped the user data. */

import * as z from 'zod';
import type { CloudInitResult } from '../../model/boot-facts.ts';
import { parseJson } from '../../model/json.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';
import { isSystemBooting } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';

/** Every account may read this file. Without it, the command fails. */
export const CLOUD_INIT_COMMAND = ['cat', '/run/cloud-init/status.json'];

/** The size of the user data, and the time of the mark that cloud-init sets at the first boot of an instance. */
export const USER_DATA_COMMAND = [
  ...['stat', '-c', '%s,%Y'],
  ...['/var/lib/cloud/instance/user-data.txt', '/var/lib/cloud/instance/sem/consume_data'],
];

/** Each stage lists its warnings from version 23.4 on. */
const stageSchema = z.object({ recoverable_errors: z.record(z.string(), z.array(z.string())) });
const statusSchema = z.object({ v1: z.record(z.string(), z.unknown()) });

/** The user data are meant for cloud-init, but have a syntax error. */
const INVALID_USER_DATA = ['Failed loading yaml blob', 'Ignoring jinja template'];
/** The user data lack a first line such as `#cloud-config`. The warning quotes their beginning. */
const UNKNOWN_USER_DATA = 'Unhandled non-multipart';
/** Such user data begin like JSON, TOML or XML, which another program reads. YAML or a script has only lost its first line. */
const OTHER_FORMAT = /userdata: 'b?["']?[{[<]/u;
const WARNING_CHARS = 160;

/** Parses the file; undefined if it is not cloud-init's. */
export const parseCloudInit = (text: string): CloudInitResult | undefined => {
  const { data: status } = statusSchema.safeParse(parseJson(text));
  if (status === undefined) return undefined;
  const warnings = Object.values(status.v1).flatMap((stage) =>
    Object.values(stageSchema.safeParse(stage).data?.recoverable_errors ?? {}).flat(),
  );
  // Most other warnings, such as those about the schema or the data source, do no harm.
  const [warning] = [...INVALID_USER_DATA, UNKNOWN_USER_DATA].flatMap((beginning) =>
    warnings.filter((one) => one.startsWith(beginning)),
  );
  if (warning === undefined) return {};
  // The rest of the message quotes the user data, which may hold secrets.
  const [summary = ''] = warning.split(/: ["']|\n|(?<=jinja template for [\w.-]{1,255}):| Unable to parse/u);
  return {
    ignoredUserData: sanitiseMessage(summary, WARNING_CHARS),
    ...(warning.startsWith(UNKNOWN_USER_DATA) && OTHER_FORMAT.test(warning) && { mayBeIntended: true }),
  };
};

/** Adds the output of `USER_DATA_COMMAND`. Without user data, the warning is about the data of the cloud's vendor. */
const withUserDataFiles = (result: CloudInitResult, output: string): CloudInitResult => {
  const [, size, setUpSeconds] = /^(\d+),\d+\n\d+,(\d+)$/u.exec(output.trim()) ?? [];
  if (setUpSeconds === undefined) return result;
  return size === '0' ? {} : { ...result, setUpMs: Number(setUpSeconds) * 1000 };
};

export const cloudInitCollector = defineCollector({
  name: 'cloudInit',
  everyMs: 300_000,
  dueAt: ['login', 'boot'],
  // cloud-init has read the user data by the end of the boot.
  isDue: (current, previous) =>
    previous !== undefined && isSystemBooting(previous) && !isSystemBooting(current),
  limits: { isShared: true },
  read: async ({ shell, cluster, node }) => {
    const result = await shell.run(CLOUD_INIT_COMMAND);
    if (!result.ok) return undefined;
    const report = parseCloudInit(result.stdout);
    if (report === undefined) return cluster?.facts.cloudInit.has(node.name) ? {} : undefined;
    if (report.ignoredUserData === undefined) return report;
    const files = await shell.run(USER_DATA_COMMAND);
    return files.ok ? withUserDataFiles(report, files.stdout) : report;
  },
});
