export { ImageWatchController, type ImageWatchPorts } from './image-watch-controller.ts';
export { commitRedeploy, planRedeploy, redeployChange, type RedeployImages } from './redeploy.ts';
