export { USAGE_FIGURES, type UsageFigure, type UsageKind } from './shapes.ts';
export { UsageHistory, type UsageChanges } from './usage-history.ts';
export { UsageSteps } from './usage-steps.ts';
export { hostUsage } from './host-usage.ts';
export { UsageSample, WHOLE } from './usage-sample.ts';
