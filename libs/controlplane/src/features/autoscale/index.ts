export { AutoscaleController, type AutoscalePorts } from './autoscale-controller.ts';
