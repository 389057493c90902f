import { lazyDialog } from '../../../ui/browser/lazy.tsx';

export const SecondStep = lazyDialog(async () => (await import('./second-step.tsx')).SecondStep);
