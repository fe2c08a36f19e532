#!/usr/bin/env node
// Checks that Node is new enough, and starts the bundle in dist/.
// This file is CommonJS and uses nothing newer than Node 10, so that an old Node can print the error message.
const { existsSync } = require('fs');
const { join } = require('path');
const { pathToFileURL } = require('url');

const minimum = require('../package.json').engines.node.replace('>=', '');
const bundle = join(__dirname, '..', 'dist', 'cli.js');

const refuse = (text) => {
  process.stderr.write(text);
  process.exit(70);
};

if (process.versions.node.localeCompare(minimum, 'en', { numeric: true }) < 0) {
  refuse(
    `plasmatop: needs Node ${minimum} or newer, and this is ${process.versions.node} (${process.execPath}).\n` +
      '  Install a newer Node, or use the single executable, the .deb or the .rpm, which need none.\n',
  );
}
if (!existsSync(bundle)) refuse('plasmatop: not built yet. Run: npm run build\n');

import(pathToFileURL(bundle).href);
