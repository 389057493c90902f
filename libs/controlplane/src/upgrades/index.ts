export { PackageStore } from './package-store.ts';
export { UpgradeService } from './upgrade-service.ts';
export { UpgradeTakeover, type TakeoverPorts } from './upgrade-takeover.ts';
