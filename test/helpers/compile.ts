/** Compiles JSX when Node loads a file. Node strips types by itself, but knows no JSX. */
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'rolldown/utils';

registerHooks({
  load: (url, context, next) => {
    // vitest appends a query to the URL of a test file.
    if (!new URL(url).pathname.endsWith('.tsx')) return next(url, context);
    const file = fileURLToPath(url);
    const { code, map, errors } = transformSync(file, readFileSync(file, 'utf8'), { sourcemap: true });
    if (errors.length > 0) throw new AggregateError(errors, `${file} cannot be compiled`);
    const mapUrl = `data:application/json;base64,${Buffer.from(JSON.stringify(map)).toBase64()}`;
    return { format: 'module', source: `${code}\n//# sourceMappingURL=${mapUrl}`, shortCircuit: true };
  },
});
