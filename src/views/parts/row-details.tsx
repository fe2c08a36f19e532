/** What is known of the selected row, below its list. */
import type { PropsWithChildren } from 'react';
import { useViewport } from '../../hooks/use-viewport.ts';
import { Stack } from './boxes.tsx';

/** The list comes first: of the `listRows` that it wants, it gives up only those beyond half of the viewport. */
export const RowDetails = ({ listRows, children }: PropsWithChildren<{ readonly listRows: number }>) => {
  const { rows } = useViewport();
  const maxHeight = rows === Infinity ? undefined : Math.max(rows - listRows, Math.floor(rows / 2));
  return (
    <Stack maxHeight={maxHeight} overflowY="hidden" paddingX={1}>
      {children}
    </Stack>
  );
};
