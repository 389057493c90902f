export { OneOffController, type OneOffPorts } from './one-off-controller.ts';
