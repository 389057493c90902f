import { ENDPOINTS, SecondFactorPrompt, fromProblem, Problem } from '@skep/contract';
import { SwarmError, isSwarmError, stringAt, tryParseJson } from '@skep/kernel';

/** The number of attempts to enter a code before the command fails. */
const CODE_ATTEMPTS = 3;

interface Reply {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: { readonly text: () => Promise<string> };
}

/** Sends a POST request to a path of the REST API. */
type Post = (path: string, body: object) => Promise<Reply>;

export interface Terminal {
  readonly prompt: (message: string) => Promise<string>;
  readonly note: (text: string) => void;
}

export interface PasswordSignIn {
  /** Undefined if the command is not interactive. */
  readonly terminal: Terminal | undefined;
  readonly username: string;
  readonly password: string;
  /** A TOTP code or a recovery code. */
  readonly code?: string | undefined;
  /** Sets up an authenticator app, even if the cluster does not require one. */
  readonly enrollTotp?: boolean | undefined;
}

interface SessionResponse {
  readonly cookie: string;
  readonly body: unknown;
}

/** Opens a session with a password. Prompts for the second factor, or enrolls one, if the manager requires that. */
export async function signInWithPassword(post: Post, input: PasswordSignIn): Promise<SessionResponse> {
  const { username, password, terminal } = input;
  const withProof = async (path: string, body: object): Promise<SessionResponse> => {
    try {
      return await send(post, path, { username, password, ...body });
    } catch (error: unknown) {
      const prompt = promptOf(error);
      if (prompt?.step !== 'verify') {
        throw error;
      }
      const attempt = (code: string) => send(post, path, { username, password, code, ...body });
      return input.code === undefined ? promptForFactor(terminal, prompt, attempt) : attempt(input.code);
    }
  };
  if (input.enrollTotp !== true) {
    try {
      return await withProof(ENDPOINTS.signIn.path, {});
    } catch (error: unknown) {
      if (promptOf(error)?.step !== 'enroll') {
        throw error;
      }
    }
  }
  if (terminal === undefined) {
    throw new SwarmError(
      'unauthenticated',
      `user ${username} must set up the second factor in a terminal or in the console; programs should use an API token`,
    );
  }
  return confirmTotp(
    terminal,
    post,
    (await withProof(ENDPOINTS.startEnrollment.path, { type: 'totp' })).body,
  );
}

function promptOf(error: unknown): SecondFactorPrompt | undefined {
  return isSwarmError(error) ? SecondFactorPrompt.safeParse(error.details['secondFactor']).data : undefined;
}

async function promptForFactor(
  terminal: Terminal | undefined,
  { username, hasTotp }: SecondFactorPrompt,
  attempt: (code: string) => Promise<SessionResponse>,
): Promise<SessionResponse> {
  const passkeysOnly = `user ${username} has only passkeys, which need a browser`;
  if (terminal === undefined) {
    throw new SwarmError(
      'unauthenticated',
      hasTotp
        ? `user ${username} needs a second factor; pass the code of the authenticator app with --code`
        : `${passkeysOnly}; run swarm login without --user, or pass a recovery code with --code`,
    );
  }
  if (!hasTotp) {
    terminal.note(`The ${passkeysOnly}. Run swarm login without --user, or enter a recovery code.`);
  }
  return promptForCode(terminal, hasTotp ? 'Authentication code or recovery code' : 'Recovery code', attempt);
}

async function confirmTotp(terminal: Terminal, post: Post, enrollment: unknown): Promise<SessionResponse> {
  const { ticket, totp } = ENDPOINTS.startEnrollment.response.parse(enrollment);
  terminal.note('Set up a second factor: add this key to your authenticator app.');
  terminal.note(`  Key: ${totp?.secret.replace(/.{4}(?!$)/g, '$& ') ?? ''}\n  URI: ${totp?.uri ?? ''}`);
  const session = await promptForCode(terminal, 'Code from the app', (code) =>
    send(post, ENDPOINTS.completeEnrollment.path, { ticket, code }),
  );
  const { recoveryCodes } = ENDPOINTS.completeEnrollment.response
    .pick({ recoveryCodes: true })
    .parse(session.body);
  if (recoveryCodes !== undefined) {
    terminal.note('Save these recovery codes. Each replaces the app once, and they are not shown again.');
    terminal.note(recoveryCodes.map((code) => `  ${code}`).join('\n'));
  }
  return session;
}

async function promptForCode(
  terminal: Terminal,
  message: string,
  attempt: (code: string) => Promise<SessionResponse>,
): Promise<SessionResponse> {
  for (let count = 1; ; count += 1) {
    const code = await terminal.prompt(message);
    try {
      return await attempt(code);
    } catch (error: unknown) {
      const isWrongCode = isSwarmError(error, 'unauthenticated') || isSwarmError(error, 'invalid_argument');
      if (!isWrongCode || count === CODE_ATTEMPTS) {
        throw error;
      }
      terminal.note(error.message);
    }
  }
}

async function send(post: Post, path: string, request: object): Promise<SessionResponse> {
  const { statusCode, headers, body: stream } = await post(path, request);
  const body = tryParseJson(await stream.text());
  if (statusCode >= 400) {
    throw Problem.safeParse(body).success
      ? fromProblem(statusCode, body)
      : new SwarmError(
          'unauthenticated',
          stringAt(body, 'detail') ?? `sign-in failed with HTTP status ${String(statusCode)}`,
        );
  }
  const cookies = [headers['set-cookie'] ?? []].flat().map((line) => line.split(';')[0] ?? '');
  return { cookie: cookies.join('; '), body };
}
