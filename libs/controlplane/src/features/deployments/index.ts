export { DeploymentController } from './deployment-controller.ts';
export { recordServiceDeployment } from './record.ts';
