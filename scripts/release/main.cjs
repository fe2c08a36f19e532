// Starts plasmatop inside the single executable, which carries dist/ as assets. It loads no other file.
const { createRequire, isBuiltin, registerHooks } = require('node:module');
const { getAsset } = require('node:sea');
const { pathToFileURL } = require('node:url');

// The modules get URLs below the executable's own path, where no real file can exist.
const folder = `${pathToFileURL(process.execPath).href}/`;

registerHooks({
  resolve: (specifier, context, next) => {
    if (isBuiltin(specifier)) return next(specifier, context);
    return { url: new URL(specifier, folder).href, shortCircuit: true };
  },
  load: (url, context, next) => {
    if (url.startsWith('node:')) return next(url, context);
    return { format: 'module', source: getAsset(url.slice(folder.length), 'utf8'), shortCircuit: true };
  },
});
// In this main script, `import()` and `require()` load only Node's built-in modules, and do not call the hooks.
createRequire(process.execPath)(`${folder}cli.js`);
