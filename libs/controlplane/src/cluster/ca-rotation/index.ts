export { caRotationEnv } from './rotation-env.ts';
export { prepareRoot } from './prepare-root.ts';
export { CaRotationController, type CaRotationPorts } from './rotation-controller.ts';
