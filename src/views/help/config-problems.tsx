/** Lists the problems of a changed configuration, each with its remedy. */

import { useSelector } from '../../hooks/use-store.ts';
import { problemLine } from '../../model/problem.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { Stack } from '../parts/boxes.tsx';
import { Label, Paragraph } from '../parts/text.tsx';

/** Nothing while the configuration is sound. */
export const ConfigProblems = () => {
  const config = useSelector((state) => state.config);
  if (config?.kind !== 'bad') return null;
  return (
    <Stack marginBottom={1}>
      <Label tone="strong">The new configuration is not used</Label>
      {[...config.problems.entries()].map(([place, problem]) => (
        <Stack key={place} paddingLeft={2}>
          <Paragraph>{problemLine(problem)}</Paragraph>
          <Paragraph tone="faint" paddingLeft={2}>{`remedy: ${sanitiseLine(problem.remedy)}`}</Paragraph>
        </Stack>
      ))}
    </Stack>
  );
};
