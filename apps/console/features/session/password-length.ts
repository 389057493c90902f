/** The managers' minimum, for client-side validation. */
export const PASSWORD_LENGTH_MIN = 12;
