// `npm run lab -- up`: passes its arguments to test/lab/lab.sh, which controls the lab's hosts for manual testing.
import { join } from 'node:path';
import { root, run } from './shell.mjs';

process.exit(run(join(root, 'test', 'lab', 'lab.sh'), process.argv.slice(2)));
