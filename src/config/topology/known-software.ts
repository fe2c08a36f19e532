/**
 * Reads the descriptions of known software: how to check its health, whether its members vote, and the impact of losing
 * it. Each program has a file in `known/`, or in a folder of the operator.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { beforeStopBlock } from '../../model/before-stop.ts';
import { bootstrapBlock } from '../../model/bootstrap.ts';
import { formatProblems, type Problem } from '../../model/config-problem.ts';
import { configTestBlock } from '../../model/config-test.ts';
import { isContainer } from '../../model/containers.ts';
import { type LineRules, lineRulesBlock } from '../../model/known-lines.ts';
import type { Service } from '../../model/topology.ts';
import { impactBlock, inspectionsBlock, quorumBlock } from '../../model/topology-blocks.ts';
import { titleRulesBlock } from '../../model/unit-internals.ts';
import { ONLY_SELF_AND_ROOT, readSafeText } from '../safe-file.ts';
import { durationSchema, lineSchema, portSchema, shortNameSchema, withShorthand } from './fields.ts';
import { parseYaml, strict, withRemedy } from './parse-yaml.ts';
import { checkKnownChecks } from './references.ts';
import { type CheckDefinition, checkSchema, needKeys, SETTING_SCHEMAS, VALUE_SCHEMAS } from './schema.ts';

/** Unlike in a topology, the quorum names no check, because a node may not support it. Healthy members are counted. */
const quorum = strict({ votes: quorumBlock(VALUE_SCHEMAS).shape.votes });

const { severity, perNode } = impactBlock(VALUE_SCHEMAS).shape;

const knownSchema = strict({
  title: lineSchema.exactOptional(),
  purpose: lineSchema.exactOptional(),
  /** The versions whose real responses, healthy and failing, are in `test/fixtures/known/`. */
  tested: z.array(lineSchema).nonempty().exactOptional(),
  /** Names of its units without instance and type: `patroni` also stands for `patroni@15-main.service`. */
  units: z
    .array(
      lineSchema.refine((name) => !/@|\.service$/u.test(name), {
        error: withRemedy(
          'is more than the name of a unit',
          'leave out .service, and the instance with its @',
        ),
      }),
    )
    .nonempty(),
  /** The names of its server executables, which identify the software in units with other names. */
  programs: z.array(lineSchema).exactOptional(),
  /** How long the software usually takes to start, such as `10s`. */
  start: durationSchema.exactOptional(),
  /** The software that this one needs if the cluster has it, each by a name from the `units` of that software. */
  needs: z.array(withShorthand('unit', strict({ unit: lineSchema, ...needKeys }))).exactOptional(),
  /** The program connects to other services only to observe them, and needs none except for its `needs`. */
  isMonitor: z.boolean().exactOptional(),
  /** The program is a load balancer, and checks its servers with short-lived connections. */
  isLoadBalancer: z.boolean().exactOptional(),
  /** The program logs the state of its backend servers in HAProxy's format. Applies to the units named in `units`. */
  logsBackends: z.boolean().exactOptional(),
  /**
   * The program's HTTP ports answer an empty connection with 400. Other ports may lead to a database, and get no HTTP.
   */
  rejectsEmptyRequests: z.boolean().exactOptional(),
  /** The program logs an error for each page that is forbidden or missing, so such a page is not chosen as a check. */
  logsMissingPages: z.boolean().exactOptional(),
  /** The program runs an application, which may call other services over connections that are too short to be seen. */
  runsApplications: z.boolean().exactOptional(),
  /** The syntax of the configuration in which a web server or load balancer names its sites and their upstreams. */
  configuration: z.enum(['nginx', 'apache', 'haproxy', 'caddy']).exactOptional(),
  /**
   * `port` is the program's default. Each check that gets the expected response is used, on whichever port the program
   * listens; otherwise its ports only get TCP checks. Of several checks with the same id, the first that works is used.
   * An empty list disables all checks: the program has no port, a new one after each start, or treats a check as an
   * attack. A command is used if the node can run it, unless a port answers a check with the same id. Without this key,
   * the ports are probed like those of unknown software.
   */
  checks: z.array(checkSchema).readonly().exactOptional(),
  /** The ids of the checks that only show what an operator could write. They are never sent. */
  examples: z.array(shortNameSchema).exactOptional(),
  /** By the id of a check that the program may not answer: what is unknown then, as `REASON. Remedy: STEP`. */
  blindSpots: z.record(z.string(), lineSchema).exactOptional(),
  /** A fault that its checks are known to miss: "whether it reaches its directory". The service's page says so. */
  limitations: lineSchema.exactOptional(),
  /** What the titles of its processes say about its role and its faults. They apply to the units named in `units`. */
  titles: titleRulesBlock(VALUE_SCHEMAS, SETTING_SCHEMAS.regularExpression).exactOptional(),
  /** The lines of its log that mean a fault, at any level and however long the log has had them. */
  logLines: lineRulesBlock(VALUE_SCHEMAS, SETTING_SCHEMAS.regularExpression, durationSchema).exactOptional(),
  /** The test of its configuration files. With false, an operator's file turns off the shipped one. */
  configTest: z
    .union([z.literal(false), configTestBlock(VALUE_SCHEMAS, SETTING_SCHEMAS.regularExpression)])
    .exactOptional(),
  /** The commands behind `:replication` and `:queries`. They must only read. */
  inspections: inspectionsBlock(VALUE_SCHEMAS).exactOptional(),
  /** A reload ends no open request, and after an error the program keeps running with its old configuration. */
  keepsOldConfiguration: z.boolean().exactOptional(),
  /** The program belongs to the operating system. Its description is used for actions, and not for discovery. */
  system: z.boolean().exactOptional(),
  /** For a `system` program: its brief absence harms neither other programs nor the access to the node. */
  toleratesRestart: z.boolean().exactOptional(),
  /** Has the same meaning as in a topology. */
  interchangeable: z.boolean().exactOptional(),
  /** Has the same meaning as in a topology. */
  onlyScratchFiles: z.boolean().exactOptional(),
  quorum: quorum.exactOptional(),
  /** Has the same meaning as in a topology. It does not apply to the installations that match `votesIf`. */
  replication: z.enum(['async', 'sync']).exactOptional(),
  /**
   * Instead of `quorum`, if only some installations vote: those that answer the check, or its other `path`, with the
   * value `equals` in `field`. With `exists`, only they have the field; with neither, only the others have it.
   */
  votesIf: strict({
    check: shortNameSchema,
    path: SETTING_SCHEMAS.urlPath.exactOptional(),
    field: lineSchema,
    equals: lineSchema.exactOptional(),
    exists: z.literal(true).exactOptional(),
    quorum,
  }).exactOptional(),
  /**
   * Identifies a member's group if several groups use the same unit: by a field in the response to one of its checks,
   * or by a page that lists the members. The value must not change during a network partition.
   */
  group: z
    .union(
      [
        strict({ check: shortNameSchema, field: lineSchema }),
        strict({
          port: portSchema,
          path: SETTING_SCHEMAS.urlPath,
          member: SETTING_SCHEMAS.regularExpression,
        }),
      ],
      withRemedy('does not say how to query the group', 'write check and field, or port, path and member'),
    )
    .exactOptional(),
  /** A request that is sent only before an action interrupts a member, and asks whether its group can do without it. */
  beforeStop: beforeStopBlock(SETTING_SCHEMAS).exactOptional(),
  /** The manual procedure that replaces the starts of a group's members while all of them are down. */
  bootstrap: bootstrapBlock(VALUE_SCHEMAS, SETTING_SCHEMAS.regularExpression).exactOptional(),
  /** The user impact when the software works nowhere, or with `perNode` when it fails on one node. */
  impact: z.array(strict({ severity, text: lineSchema, perNode })).exactOptional(),
  /** The user impact when the software runs without the services that it needs: "PostgreSQL is read-only". */
  impactWithoutNeeds: lineSchema.exactOptional(),
});

/** The input type that zod infers lacks the short form that `withShorthand` accepts. */
type KnownNeed = string | { readonly unit: string; readonly sameNode?: boolean; readonly guess?: boolean };
type KnownFile = Readonly<Omit<z.input<typeof knownSchema>, 'needs'> & { needs?: readonly KnownNeed[] }>;

/** A description as written, without defaults, because `discover` copies parts of it into the topology file. */
export type KnownSoftware = KnownFile & {
  /** The checks that connect to a port. */
  readonly checks: readonly CheckDefinition[];
  readonly commands?: readonly CheckDefinition[];
  /** The software's file does not say how to check its ports. */
  readonly hasNoChecks?: true;
  /** Only an operator's file describes the software. Anything that it omits is discovered as for unknown software. */
  readonly isOperatorDefined?: true;
  /** The shipped file was never run against the program. An operator vouches for a file of their own. */
  readonly isUntested?: true;
};

type WrittenLineRules = NonNullable<KnownFile['logLines']>;

/** The file's faults replace those of the same kind, and an empty list removes them all. */
const mergeLineRules = (file: WrittenLineRules, base: WrittenLineRules): WrittenLineRules => {
  const inherited = file.faults?.length === 0 ? [] : (base.faults ?? []);
  const kept = inherited.filter(({ kind }) => !file.faults?.some((one) => one.kind === kind));
  return { ...base, ...file, faults: [...kept, ...(file.faults ?? [])] };
};

/** Merges a file over `base`. The file's checks replace those with the same id, and an empty list removes them all. */
const mergeDescription = (file: KnownFile, base?: KnownSoftware): KnownSoftware => {
  const { checks: fileChecks } = file;
  const inherited = fileChecks?.length === 0 ? [] : [...(base?.checks ?? []), ...(base?.commands ?? [])];
  const mergedChecks = [
    ...inherited.filter(({ id }) => !fileChecks?.some((one) => one.id === id)),
    ...(fileChecks ?? []),
  ];
  const { command: commands = [], port: checks = [] } = Object.groupBy(mergedChecks, ({ kind }) =>
    kind === 'command' ? kind : 'port',
  );
  return {
    ...base,
    ...(base?.examples && {
      examples: base.examples.filter((id) => !fileChecks?.some((one) => one.id === id)),
    }),
    ...file,
    ...(base?.logLines && file.logLines && { logLines: mergeLineRules(file.logLines, base.logLines) }),
    checks,
    commands,
    ...((fileChecks ?? base) === undefined && { hasNoChecks: true }),
  };
};

/** Removes the impact from untested software. Its checks, needs and quorum stay, because they make actions safer. */
const withoutUntestedImpact = (software: KnownSoftware): KnownSoftware => {
  const { impact: _impact, impactWithoutNeeds: _impactWithoutNeeds, ...withoutImpact } = software;
  return software.tested === undefined ? { ...withoutImpact, isUntested: true } : software;
};

const filesIn = (folder: string): readonly string[] =>
  readdirSync(folder)
    .filter((name) => /\.ya?ml$/u.test(name))
    .toSorted()
    .map((name) => join(folder, name));

/** The software of each `*.yaml` in the folder. Throws the mistakes of all files, each with its line and a remedy. */
export const readKnownFolder = (folder: string): readonly KnownSoftware[] => {
  const problems: Problem[] = [];
  const descriptions = filesIn(folder).flatMap((file) => {
    const parsed = parseYaml({ file, text: readFileSync(file, 'utf8'), schema: knownSchema });
    if (parsed.ok) return withoutUntestedImpact(mergeDescription(parsed.written as KnownFile));
    problems.push(...parsed.problems);
    return [];
  });
  if (problems.length > 0) throw new Error(formatProblems(problems));
  return descriptions;
};

/** The build puts the files here as JSON, so that the program reads and checks none of them. */
declare const PLASMATOP_KNOWN: string | undefined;

let shippedCache: readonly KnownSoftware[] | undefined;

/** The software in `known/`. It is the same list each time. */
export const shippedSoftware = (): readonly KnownSoftware[] => {
  shippedCache ??=
    typeof PLASMATOP_KNOWN === 'string'
      ? (JSON.parse(PLASMATOP_KNOWN) as readonly KnownSoftware[])
      : readKnownFolder(join(import.meta.dirname, '../../../known'));
  return shippedCache;
};

let customSoftware: readonly KnownSoftware[] = [];
/** For operator-defined software: its file merged over each shipped description, in case the unit runs that program. */
const mergedVariants = new WeakMap<KnownSoftware, ReadonlyMap<KnownSoftware, KnownSoftware>>();

/** Builds the description from an operator's file, merged over the shipped description with the same unit, if any. */
const customDescription = (file: KnownFile): KnownSoftware => {
  const base = shippedSoftware().find(({ units }) => units.some((unit) => file.units.includes(unit)));
  if (base !== undefined) return mergeDescription(file, base);
  const standalone = mergeDescription(file);
  const needsPortProbing = standalone.checks.length === 0 && file.checks?.length !== 0;
  const software: KnownSoftware = {
    ...standalone,
    isOperatorDefined: true,
    ...(needsPortProbing && { hasNoChecks: true }),
  };
  const mergeOver = (description: KnownSoftware) =>
    mergeDescription({ ...file, units: [...description.units, ...file.units] }, description);
  mergedVariants.set(
    software,
    new Map(shippedSoftware().map((description) => [description, mergeOver(description)])),
  );
  return software;
};

/**
 * Loads the operator's descriptions from these folders, and returns their problems. If there are none, they override
 * the shipped ones from now on. A file may name commands, so no other account may be able to change it. Never throws.
 */
export const loadCustomSoftware = (folders: readonly string[]): readonly Problem[] => {
  const problems: Problem[] = [];
  const refuse = (file: string, message: string, remedy: string): never[] => {
    problems.push({ file, path: '', message, remedy });
    return [];
  };
  const files = folders.flatMap((folder) => {
    try {
      return existsSync(folder) ? filesIn(folder) : [];
    } catch {
      return refuse(folder, 'cannot be listed', 'make it a folder that you may read');
    }
  });
  const descriptions = files.flatMap((file) => {
    const content = readSafeText(file, ONLY_SELF_AND_ROOT);
    if ('reason' in content)
      return refuse(file, `cannot be read: ${content.reason}`, 'make it readable, or remove it');
    if ('fault' in content)
      return refuse(
        file,
        `${content.fault}: not used`,
        content.remedy ?? 'if you trust it, make it your own',
      );
    const parsed = parseYaml({ file, text: content.text, schema: knownSchema });
    if (!parsed.ok) {
      problems.push(...parsed.problems);
      return [];
    }
    checkKnownChecks(parsed.value.checks ?? [], (...problem) => problems.push(parsed.problemAt(...problem)));
    return customDescription(parsed.written as KnownFile);
  });
  if (problems.length === 0) customSoftware = descriptions;
  return problems;
};

/** `redis-server@cart.service` → `redis-server`. */
export const baseName = (unit: string): string => unit.replace(/(?:@.{0,255})?\.[a-z]+$/u, '');

/** All descriptions. Those of the operator come first, and so take precedence. */
export const allSoftware = (): readonly KnownSoftware[] =>
  customSoftware.length === 0 ? shippedSoftware() : [...customSoftware, ...shippedSoftware()];

/** The part of the operating system that runs as this unit. */
export const systemSoftware = (unit: string): KnownSoftware | undefined =>
  allSoftware().find(({ system, units }) => system && units.includes(baseName(unit)));

/** The software that runs as this unit: by the name of the unit, else by the program that it runs. */
export const knownSoftware = (unit: string, program = ''): KnownSoftware | undefined => {
  const name = isContainer(unit) ? '' : baseName(unit);
  const descriptions = allSoftware();
  const hasProgram = ({ programs }: KnownSoftware) => programs?.includes(program);
  const match =
    descriptions.find(({ system, units }) => !system && units.includes(name)) ??
    descriptions.find(hasProgram);
  const base = match?.isOperatorDefined && shippedSoftware().find(hasProgram);
  return base ? mergedVariants.get(match)?.get(base) : match;
};

/** Converts the durations of the rules, which a description holds as they were written. */
const loadedLineRules = ({ faults = [], ...rules }: WrittenLineRules): LineRules => ({
  ...rules,
  faults: faults.map(({ lasts, ...fault }) => ({
    ...fault,
    ...(lasts !== undefined && { lasts: durationSchema.parse(lasts) }),
  })),
});

/** The fields that a service inherits from its software, for its logs, actions and inspections. */
export const inheritedTraitsOf = (software: KnownSoftware | undefined): Partial<Service> => ({
  ...(software?.interchangeable && { interchangeable: true }),
  ...(software?.onlyScratchFiles && { onlyScratchFiles: true }),
  ...(software?.configuration && { proxySyntax: software.configuration }),
  ...(software?.replication === 'async' && { supportsReplicas: true }),
  ...(software?.logLines && { logLines: loadedLineRules(software.logLines) }),
  ...(software?.configTest && { configTest: software.configTest }),
  ...(software?.beforeStop && { beforeStop: { fields: [], ...software.beforeStop } }),
  ...(software?.inspections && { inspections: software.inspections }),
  ...(software?.keepsOldConfiguration && { keepsOldConfiguration: true }),
  ...(software?.toleratesRestart && { toleratesRestart: true }),
});
