export { DeploymentController } from './deployment-controller.ts';
export { recordServiceDeployment } from './record.ts';
export { serviceResult } from './service-result.ts';
