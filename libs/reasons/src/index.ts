export { dependencyReason } from './problems.ts';
export { outageReason, recordedCause } from './rollout-reasons.ts';
export { failedSlots, isAutomaticRollback, isOnVersion, pausedBy, rolloutState } from './rollout-state.ts';
export { isOfCurrentRun } from './service-state.ts';
export { crashLoopOf } from '@skep/model/crash-loop';

export {
  certificateFailureReason,
  certificateProblem,
  clientCertificateProblem,
  dockerCaProblem,
} from './certificates.ts';
export { detailPartsOf, describeDetail, type DetailCode } from './detail.ts';
export { describeEvent } from './event.ts';
export { nodeName, stackOf, taskFacts, type NodeLookup, type ServiceFacts, type TaskFacts } from './facts.ts';
export {
  causeReason,
  conditionReason,
  conditionReasons,
  loopReason,
  nodeProblem,
  serviceProblem,
  taskCause,
  taskReason,
  taskProblem,
} from './problems.ts';
export { holdReason, isHeldNode, livenessReason } from './failover.ts';
export {
  departureObstacle,
  faultTolerance,
  faultToleranceWith,
  faultToleranceWithout,
  voterRemovalObstacle,
} from './managers.ts';
export { frozenNode, observedReachability, quorumLossReason, type QuorumLoss } from './quorum.ts';
export { evidenceOf, exitMeaning, explainReason, type Reason, type Reader, type Why } from './explain.ts';
export { isWaitingForLostVolume, summarise, type ServiceSummary } from './service-state.ts';
export { hasFailed, isPrepared, isRejected, loopOf, mayComplete, type CrashLoop } from './slot-health.ts';
export { countSlots, countTasks, expectedTasks } from './task-counts.ts';
export { slotKeyOf, slotsOf, type Slot } from './slots.ts';
export { fill, type Texts } from './texts.ts';
export {
  compareSeverity,
  isEnded,
  isActive,
  nodeState,
  stackState,
  occupiesNode,
  taskState,
  taskStateAt,
  type Family,
  type Glyph,
  type ViewState,
} from './view-state.ts';
export { groupByLacks, lacksOf, smallestChange, type NodeFit } from './fit.ts';
export { dataPathReasons, isDataPathFinding, overlayNodeIds, unprobedNodes } from './data-path.ts';
export { proxyReason } from './proxy-reasons.ts';
export {
  autoscaleEventOf,
  autoscaleReason,
  autoscaleUnitOf,
  formatAutoscaleValue,
  isAutoscaleProblem,
} from './autoscale.ts';
export { formatNames, formatNodeNames } from './name-lists.ts';
export { principalName } from './principal-name.ts';
export { servicePortConflict } from './port-conflicts.ts';
export { describeStayReason } from './rebalance.ts';
export { formatStateTime, isPromotable } from './replication.ts';
