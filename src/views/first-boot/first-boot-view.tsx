/** The first boot: how far the cluster is, all nodes at once, and the steps of the node that holds things up. */
import { useAppState } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { bootOf, unfoldedBoot } from '../../state/boot.ts';
import { Region } from '../parts/boxes.tsx';
import { BootChart } from './boot-chart.tsx';
import { BootLog } from './boot-log.tsx';
import { BootMatrix } from './boot-matrix.tsx';
import { BootProgress } from './boot-progress.tsx';
import { BootSummary, PastBoot } from './boot-times.tsx';

const Boot = () => {
  const state = useAppState();
  const { compact } = useViewport();
  const { phase, drift } = bootOf(state);
  const boot = unfoldedBoot(state);
  return (
    <>
      <BootMatrix />
      {boot && !compact && <BootChart boot={boot} />}
      <Region minHeight={boot ? 1 : 0}>
        {boot && <BootLog boot={boot} />}
        {!boot && !compact && phase === 'ready' && <BootSummary steps={drift} />}
      </Region>
    </>
  );
};

export const FirstBootView = () => {
  const { past, drift } = bootOf(useAppState());
  return (
    <>
      <BootProgress />
      {past ? <PastBoot steps={drift} /> : <Boot />}
    </>
  );
};
