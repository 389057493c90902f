export { guardedSend } from './guarded-send.ts';
export { PreviewController } from './preview-controller.ts';
export type { PreviewPorts } from './preview-ports.ts';
export { exportSteps, loadSteps, preparationSteps, type ScrubStep } from './scrub-scripts.ts';
