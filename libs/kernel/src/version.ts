/** The product version. It equals the version in every package.json; a release build appends the commit. */
export const VERSION = '0.5.0';
