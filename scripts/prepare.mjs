// npm runs this file before it packs the checkout, after `npm ci` and `npm install` in it, and in the temporary clone of
// an install from a git URL. It builds the program, so that every package has it.
import { existsSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setUp } from './setup.mjs';
import { root } from './shell.mjs';

/**
 * For `npm install --global GIT-URL`, npm 11 runs a second `npm install` in its temporary clone, which inherits
 * `--global`. That one replaces the empty folder of the package with a link to the clone. The first npm would unpack
 * the package through the link, delete the clone, and report success. This function puts the empty folder back.
 */
const undoLinkToTemporaryClone = () => {
  // npm sets the first variable only for that second install, so the link of `npm link` stays.
  const { _PACOTE_NO_PREPARE_: gitUrls, npm_config_global_prefix: prefix } = process.env;
  if (!gitUrls || !prefix) return;
  const folder = join(prefix, 'lib', 'node_modules', 'plasmatop');
  if (!existsSync(folder) || realpathSync(folder) !== root) return;
  unlinkSync(folder);
  mkdirSync(folder);
};

setUp();
undoLinkToTemporaryClone();
