export { PackageShelf, type PackageState } from './package-shelf.ts';
