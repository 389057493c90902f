export { DeploymentController } from './deployment-controller.ts';
export { describeReason, failureMessage } from './outcome.ts';
export { recordServiceDeployment } from './record.ts';
export { serviceResult } from './service-result.ts';
