/** The placeholder for a secret or variable value that is not stored. It means "keep the value in the cluster". */
export const UNCHANGED = '<unchanged>';
