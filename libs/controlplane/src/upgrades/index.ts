export { PackageStore, type PackageState } from './package-store.ts';
