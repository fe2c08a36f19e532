// Starts plasmatop inside the single executable, which carries dist/ as assets. It loads no other file.
const { isBuiltin, registerHooks } = require('node:module');
const { getAsset } = require('node:sea');
const { pathToFileURL } = require('node:url');

// The modules take places below the executable, where no real file can be.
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
import(`${folder}cli.js`);
