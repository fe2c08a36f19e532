/** `plasmatop discover`: reads what runs on the nodes, and writes it as a topology and a configuration. */
import { join, resolve } from 'node:path';
import { UNNAMED } from '../../config/discovery/describe.ts';
import { configurationText, gapsIn, topologyText } from '../../config/discovery/write-files.ts';
import { formatProblems, type Problem } from '../../model/problem.ts';
import { booleanFlag, type CommandRun, exitCode, stringFlag } from '../context.ts';
import { keepFile, problemOfPlace, TOPOLOGY_FILE } from '../init/save.ts';
import { configLoader } from '../load-config.ts';
import { differences } from './differences.ts';
import { findAll } from './find-services.ts';
import { keepFormer } from './keep-former.ts';

const FILES = { topology: TOPOLOGY_FILE, configuration: 'plasmatop.yaml' } as const;

export const discover: CommandRun = async (context) => {
  const { stdout, stderr, cwd, stopped } = context;
  const fail = (problems: readonly Problem[], code: number): number => {
    stderr.write(`${formatProblems(problems)}\nnothing was written\n`);
    return code;
  };
  const loaded = (await configLoader(context))();
  if (!loaded.ok) return fail(loaded.problems, exitCode.config);
  const isDiff = booleanFlag(context, 'diff');
  const out = stringFlag(context, 'out') ?? '.';
  const directory = resolve(cwd, out);
  const paths = {
    topology: join(directory, FILES.topology),
    configuration: join(directory, FILES.configuration),
  };
  const force = booleanFlag(context, 'force');
  // Looked at before the search, so that it is not in vain.
  const taken =
    isDiff || out === '-' ? [] : Object.values(paths).flatMap((path) => problemOfPlace(path, force) ?? []);
  if (taken.length > 0) return fail(taken, exitCode.cannotCreate);

  const found = await findAll(loaded.config, context);
  if (stopped.aborted) return exitCode.ok;
  if (found === undefined) {
    const message = 'no node could be asked over ssh';
    return fail([{ path: '', message, remedy: 'plasmatop doctor says why' }], exitCode.unavailable);
  }
  for (const gap of gapsIn(found)) stderr.write(`plasmatop: not found: ${gap}\n`);
  const silent = loaded.config.inventory.nodes.filter(
    ({ name }) => !found.nodes.some(({ node }) => node === name),
  );
  for (const { name } of silent)
    stderr.write(
      `plasmatop: ${name} could not be asked, and has no services in the file; plasmatop doctor says why\n`,
    );
  if (isDiff) {
    const lines = differences(loaded.config, found);
    stdout.write(lines.length === 0 ? 'no differences\n' : `${lines.join('\n')}\n`);
    return lines.length === 0 ? exitCode.ok : exitCode.degraded;
  }
  const topology = topologyText(found, stringFlag(context, 'cluster') ?? UNNAMED);
  const configuration = configurationText(found, FILES.topology);
  if (out === '-') {
    stdout.write(`${topology}---\n${configuration}`);
    return exitCode.ok;
  }
  const files = [
    { path: paths.topology, text: topology },
    { path: paths.configuration, text: configuration },
  ];
  const former = keepFormer(files);
  if (!former.ok) return fail([former.problem], exitCode.cannotCreate);
  for (const { path, text } of files) {
    const kept = keepFile(text, path, force, context);
    if (!kept.ok) return fail([kept.problem], exitCode.cannotCreate);
    stdout.write(`wrote ${path}\n`);
  }
  for (const line of former.lines) stdout.write(`${line}\n`);
  const { file } = loaded.config;
  const next =
    file === undefined || resolve(cwd, file) === paths.configuration
      ? `plasmatop --config ${paths.configuration}`
      : // The new file has no other settings, such as those of ssh and TLS.
        `take its topology and nodes over into ${file}`;
  stdout.write(`next: correct what is wrong, then ${next}\n`);
  return exitCode.ok;
};
