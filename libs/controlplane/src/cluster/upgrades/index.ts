export { PackageStore } from './package-store.ts';
export { UpgradeService } from './upgrade-service.ts';
