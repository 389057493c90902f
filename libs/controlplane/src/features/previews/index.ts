export { guardedSend } from './guarded-send.ts';
export { PreviewController } from './preview-controller.ts';
export type { PreviewPorts } from './preview-ports.ts';
