/** Node loads this into the console with `--import`. It appends the console's entries to the file in `TRACE_FILE`. */
import { appendFileSync, openSync } from 'node:fs';
import { capture } from './capture.ts';

const file = openSync(process.env.TRACE_FILE ?? '', 'a', 0o600);
capture((line) => appendFileSync(file, `${line}\n`));
