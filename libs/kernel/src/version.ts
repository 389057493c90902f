/** Version of the product. Every package.json has the same; a release adds the commit. */
export const VERSION = '0.3.0';
