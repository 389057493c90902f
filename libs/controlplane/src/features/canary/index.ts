export { CanaryController, type CanaryPorts } from './canary-controller.ts';
