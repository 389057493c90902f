export { RebalanceController, type RebalancePorts } from './rebalance-controller.ts';
