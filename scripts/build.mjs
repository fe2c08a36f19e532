// Bundles src/ into dist/: one entry, split so that what the first frame does not need is loaded later.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';
import { builtinTopology } from '../src/config/topology/builtin.ts';
import { shippedSoftware } from '../src/config/topology/known.ts';
import { requireStandIns, standIn } from './fast-ink/index.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

/** The source of a string with the value as JSON. */
const asJson = (value) => JSON.stringify(JSON.stringify(value));

/** The YAML files that belong to the program are read and checked once, here. A mistake in one ends the build. */
const shipped = { PLASMATOP_KNOWN: asJson(shippedSoftware()), PLASMATOP_TOPOLOGY: asJson(builtinTopology()) };

/** Puts these contents in the place of every module that `name` matches. */
const replace = (name, contents) => ({
  name: `replace ${name}`,
  resolveId: { filter: { id: name }, handler: (id) => `\0replaced:${id}` },
  load: {
    filter: { id: /^\0replaced:/ },
    handler: (id) => (name.test(id.slice('\0replaced:'.length)) ? contents : null),
  },
});

/** ssh2 compares names of its classes, which a minifier changes: it gets a bundle of its own. Only the demo loads it. */
const ssh2Apart = {
  name: 'ssh2-apart',
  resolveId: { filter: { id: /^ssh2$/ }, handler: () => ({ id: './ssh2.js', external: true }) },
};

const fastInk = {
  name: 'fast-ink',
  resolveId: {
    filter: { id: /^(?:string-width|@alcalzone\/ansi-tokenize|\.\/output\.js)$/ },
    handler: (id, importer) => standIn(id, importer) ?? null,
  },
};

/** These libraries compile patterns for all emoji as they load. Few texts need them: each is loaded when it is called first. */
const lateWidths = {
  name: 'late-widths',
  resolveId: { filter: { id: /^(?:string-width|cli-truncate)$/ }, handler: (id) => `\0late:${id}` },
  load: {
    filter: { id: /^\0late:/ },
    handler: (id) => {
      const path = JSON.stringify(join(root, 'node_modules', id.slice('\0late:'.length), 'index.js'));
      return `export default (...args) => require(${path}).default(...args);`;
    },
  },
};

/**
 * Each file costs a third of a millisecond before the first frame. What the console loads statically is therefore one
 * file; only what every command loads is another, so that `--version` and `--help` do not wait for the console.
 * It must hold all that cli.ts imports.
 */
const groups = [
  { name: 'base', test: /\/src\/(?:commands\/run-words|lib\/clock)\.ts$/, priority: 2 },
  {
    name: 'console',
    test: /\/src\/(?:commands\/console\/(?:console|watch)|config\/load)\.ts$/,
    priority: 1,
  },
];

const bundle = (input, { plugins, ...output }) =>
  build({
    input,
    cwd: root,
    platform: 'node',
    // ES modules where a package has both: only they keep their named exports behind a dynamic import.
    resolve: { mainFields: ['module', 'main'] },
    transform: {
      target: 'node22',
      define: {
        'process.env.NODE_ENV': '"production"',
        PLASMATOP_VERSION: JSON.stringify(version),
        ...shipped,
        // An ES module does not have these two, which CommonJS dependencies ask for.
        __filename: 'import.meta.filename',
        __dirname: 'import.meta.dirname',
      },
    },
    plugins,
    logLevel: 'warn',
    // One command may load at its start what another loads later.
    checks: { ineffectiveDynamicImport: false },
    output: {
      dir: join(root, 'dist'),
      format: 'esm',
      entryFileNames: '[name].js',
      chunkFileNames: '[name]-[hash].js',
      minify: true,
      sourcemap: true,
      comments: false,
      ...output,
    },
  });

const program = await bundle(
  { cli: join(root, 'src', 'cli.ts') },
  {
    // Ink asks for react-devtools-core only when DEV=true; a bundle cannot, so it gets an empty module.
    plugins: [replace(/^react-devtools-core$/, 'export default {};'), ssh2Apart, fastInk, lateWidths],
    codeSplitting: { groups },
  },
);
const ssh2 = await bundle(
  { ssh2: 'ssh2' },
  {
    // ssh2 is faster with parts that a compiler makes, and works without them. Nothing may look for them at run time.
    plugins: [replace(/^cpu-features$|\.node$/, "throw new Error('left out')")],
    keepNames: true,
  },
);

/** The licence of a package in the bundles: its file, or at least the name. */
const licenceOf = (folder) => {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const files = readdirSync(folder).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file));
  const texts = files.map((file) => readFileSync(join(folder, file), 'utf8').trim());
  return [`${name} ${version}${license ? ` (${license})` : ''}`, ...texts].join('\n\n');
};

const modules = [program, ssh2].flatMap(({ output }) => output.flatMap(({ moduleIds = [] }) => moduleIds));
requireStandIns(modules);
const packages = modules.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(file)?.[0] ?? []);
const licences = [...new Set(packages)].sort().map(licenceOf);
writeFileSync(join(root, 'dist', 'licences.txt'), `${licences.join(`\n\n${'-'.repeat(80)}\n\n`)}\n`);
