/** The open question or the palette; nothing if neither is open. */
import { useSelector } from '../hooks/use-store.ts';
import { Confirm } from './confirm/confirm.tsx';
import { Palette } from './palette/palette.tsx';

/** It is below the view, not over it, so that the rows that it is about stay visible if there is space. */
export const Dialog = () => {
  const dialog = useSelector(({ ui }) => ui.dialog);
  const palette = useSelector(({ ui }) => ui.palette);
  if (dialog !== undefined) return <Confirm dialog={dialog} />;
  return palette === undefined ? null : <Palette typed={palette.text} />;
};
