// Bundles src/ into dist/. The bundle has one entry, and is split so that code which the first frame does not need is
// loaded later.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';
import { builtinTopology } from '../src/config/topology/builtin.ts';
import { shippedSoftware } from '../src/config/topology/known-software.ts';
import { webSiteFiles } from '../src/demo/web-site.ts';
import { awkPrograms } from '../src/observe/files/awk-programs.ts';
import { knownLogs } from '../src/observe/files/log-formats.ts';
import { requireStandIns, standIn } from './fast-ink/index.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

/** A JavaScript string literal that contains the value as JSON. */
const asJson = (value) => JSON.stringify(JSON.stringify(value));

/**
 * The YAML files that ship with the program are parsed and validated at build time. A mistake in one fails the build.
 */
const shipped = {
  PLASMATOP_KNOWN: asJson(shippedSoftware()),
  PLASMATOP_TOPOLOGY: asJson(builtinTopology()),
  PLASMATOP_ACCESS_LOGS: asJson(knownLogs()),
  PLASMATOP_AWK: asJson(awkPrograms()),
  PLASMATOP_WEB_SITE: asJson(webSiteFiles()),
};

/** A plugin that replaces every module whose id matches `name` with `contents`. */
const replace = (name, contents) => ({
  name: `replace ${name}`,
  resolveId: { filter: { id: name }, handler: (id) => `\0replaced:${id}` },
  load: {
    filter: { id: /^\0replaced:/ },
    handler: (id) => (name.test(id.slice('\0replaced:'.length)) ? contents : null),
  },
});

/**
 * ssh2 gets a bundle of its own, because it compares the names of its classes, which a minifier changes. Only the demo
 * loads it.
 */
const externalSsh2 = {
  name: 'external-ssh2',
  resolveId: { filter: { id: /^ssh2$/ }, handler: () => ({ id: './ssh2.js', external: true }) },
};

const fastInk = {
  name: 'fast-ink',
  resolveId: {
    filter: { id: /^(?:string-width|@alcalzone\/ansi-tokenize|\.\/output\.js)$/ },
    handler: (id, importer) => standIn(id, importer) ?? null,
  },
};

/**
 * These libraries compile regular expressions for all emoji when they load. Few texts need them, so each library is
 * loaded on its first call.
 */
const lazyWidths = {
  name: 'lazy-widths',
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
 * Each file delays the first frame by a third of a millisecond, so the console's static imports go into one chunk. The
 * code that every command loads goes into the chunk `base`, so that `--version` and `--help` do not load the console.
 * `base` must contain everything that cli.ts imports.
 */
const groups = [
  { name: 'base', test: /\/src\/(?:commands\/run-args|lib\/clock)\.ts$/, priority: 2 },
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
    // Prefer a package's ES module to its CommonJS one, because only the former keeps its named exports in a dynamic
    // import.
    resolve: { mainFields: ['module', 'main'] },
    transform: {
      target: 'node26',
      define: {
        'process.env.NODE_ENV': '"production"',
        PLASMATOP_VERSION: JSON.stringify(version),
        ...shipped,
        // CommonJS dependencies use these two variables, which do not exist in an ES module.
        __filename: 'import.meta.filename',
        __dirname: 'import.meta.dirname',
      },
    },
    plugins,
    logLevel: 'warn',
    // A module may be a static import of one command and a dynamic import of another.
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
    // Ink imports react-devtools-core only when DEV=true, but the bundler must resolve it anyway, so it gets an empty
    // module.
    plugins: [replace(/^react-devtools-core$/, 'export default {};'), externalSsh2, fastInk, lazyWidths],
    codeSplitting: { groups },
  },
);
const ssh2 = await bundle(
  { ssh2: 'ssh2' },
  {
    // ssh2 has optional native addons. They are replaced, so that the bundle does not search for them at run time.
    plugins: [replace(/^cpu-features$|\.node$/, "throw new Error('left out')")],
    keepNames: true,
  },
);

/** The name, version and licence name of a bundled package, followed by the text of its licence files. */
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
