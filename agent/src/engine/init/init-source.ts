import { AMD64 } from './amd64.ts';
import { ARM64 } from './arm64.ts';
import { assemble, type Label, type Operand, type Statement, type Target } from './assembler.ts';

/*
 * Process 1 of a container with `--init`: `docker-init -- COMMAND [ARG...]`. It must run in any image, so it uses only
 * system calls. It is assembled at run time, so no package needs a compiler or a binary file.
 */

const ARGV = 'r0';
const ENVIRONMENT = 'r1';
const BYTE = 'r2';
const FROM = 'r3';
const TO = 'r4';
const TEMP = 'r5';
/** The value that {@link findVariable} found. */
const VALUE = 'r6';
/** The parent and the child use the last register differently. */
const CHILD_PID = 'r7';
const EXIT_CODE = 'r7';

const POINTER_BYTES = 8;
const PATH_MAX = 4096;
const SIGSET_BYTES = 8;
const SIG_SETMASK = 2;
const SIGCHLD = 17;
const WNOHANG = 1;
const TIOCSPGRP = 0x5410;
const ENOENT = 2;
const ENOEXEC = 8;
const ENOTDIR = 20;
const STDERR = 2;
const SLASH = 0x2f;
const COLON = 0x3a;

const STRINGS: Readonly<Record<Label, string>> = {
  '.pathName': 'PATH=',
  '.groupName': 'TINI_KILL_PROCESS_GROUP=',
  '.defaultPath': '/bin:/usr/bin',
  '.empty': '',
  '.shell': '/bin/sh',
  '.usageText': 'usage: docker-init -- COMMAND [ARG...]\n',
  '.forkText': 'docker-init: fork failed: check the PID and memory limits\n',
  '.execText': 'docker-init: exec ',
  '.missingText': ' failed: No such file or directory\n',
  '.deniedText': ' failed: Permission denied or not executable\n',
};

function print(text: Label): Statement {
  return ['syscall', 'write', STDERR, text, STRINGS[text]?.length ?? 0];
}

function exit(code: Operand): Statement {
  return ['syscall', 'exit_group', code];
}

/** Points VALUE behind `name` in the environment, or jumps to `missing`. */
function findVariable(name: Label, missing: Label): Statement[] {
  return [
    ['set', TO, ENVIRONMENT],
    `${name}.entry`,
    ['load', VALUE, [TO, 0]],
    ['if', VALUE, '==', 0, missing],
    ['add', TO, POINTER_BYTES],
    ['set', FROM, name],
    `${name}.compare`,
    ['loadByte', BYTE, [FROM, 0]],
    ['if', BYTE, '==', 0, `${name}.found`],
    ['loadByte', TEMP, [VALUE, 0]],
    ['if', BYTE, '!=', TEMP, `${name}.entry`],
    ['add', FROM, 1],
    ['add', VALUE, 1],
    ['jump', `${name}.compare`],
    `${name}.found`,
  ];
}

/** Appends BYTE at TO. The path is truncated at TEMP, where it is already too long for the kernel to accept. */
function append(done: Label): Statement[] {
  return [['storeByte', BYTE, [TO, 0]], ['if', TO, '==', TEMP, done], ['add', TO, 1], done];
}

/** The kernel's initial stack holds argc, the arguments, a null pointer and the environment. */
const START: readonly Statement[] = [
  ['load', TEMP, ['stack', 0]],
  ['if', TEMP, '<', 3, '.usage'],
  ['set', ARGV, 'stack'],
  ['add', ARGV, 3 * POINTER_BYTES],
  ['set', ENVIRONMENT, ARGV],
  '.skipArgument',
  ['load', TEMP, [ENVIRONMENT, 0]],
  ['add', ENVIRONMENT, POINTER_BYTES],
  ['if', TEMP, '!=', 0, '.skipArgument'],
  // The only buffer. arm64 needs a stack pointer that is a multiple of 16.
  ['subtract', 'stack', PATH_MAX + 16],
  ['syscall', 'rt_sigprocmask', SIG_SETMASK, '.allSignals', 0, SIGSET_BYTES],
  ['syscall', 'clone', SIGCHLD],
  ['if', 'result', '<', 0, '.forkFailed'],
  ['if', 'result', '==', 0, '.child'],
  ['set', CHILD_PID, 'result'],
];

/** Forwards signals to the command, or to its process group with the variable that Docker's init also reads. */
const FORWARD_SIGNALS: readonly Statement[] = [
  // The child does this too: either process may run first.
  ['syscall', 'setpgid', CHILD_PID, CHILD_PID],
  ...findVariable('.groupName', '.commandOnly'),
  ['set', TO, 0],
  ['subtract', TO, CHILD_PID],
  ['jump', '.wait'],
  '.commandOnly',
  ['set', TO, CHILD_PID],
  '.wait',
  ['syscall', 'rt_sigtimedwait', '.allSignals', 0, 0, SIGSET_BYTES],
  ['if', 'result', '<', 0, '.wait'],
  ['if', 'result', '==', SIGCHLD, '.reap'],
  ['set', TEMP, 'result'],
  ['syscall', 'kill', TO, TEMP],
  ['jump', '.wait'],
];

/** Reaps all zombies. When the command is one of them, exits with its code, or with 128 plus its signal. */
const REAP: readonly Statement[] = [
  '.reap',
  ['syscall', 'wait4', -1, 'stack', WNOHANG],
  ['if', 'result', '<', 1, '.wait'],
  ['if', 'result', '!=', CHILD_PID, '.reap'],
  ['loadByte', BYTE, ['stack', 0]],
  ['if', BYTE, '==', 0, '.exited'],
  ['if', BYTE, '<', 128, '.killed'],
  // The core dump flag has already added 128.
  exit(BYTE),
  '.killed',
  ['add', BYTE, 128],
  exit(BYTE),
  '.exited',
  ['loadByte', BYTE, ['stack', 1]],
  exit(BYTE),
];

/** Makes the command the terminal's foreground group, so that it gets Ctrl-C once. Points VALUE to the search path. */
const PREPARE_CHILD: readonly Statement[] = [
  '.child',
  ['syscall', 'setpgid', 0, 0],
  ['syscall', 'getpid'],
  ['store', 'result', ['stack', 0]],
  ['syscall', 'ioctl', 0, TIOCSPGRP, 'stack'],
  ['syscall', 'rt_sigprocmask', SIG_SETMASK, '.noSignals', 0, SIGSET_BYTES],
  ['set', EXIT_CODE, 127],
  ['set', VALUE, '.empty'],
  ['load', FROM, [ARGV, 0]],
  '.findSlash',
  ['loadByte', BYTE, [FROM, 0]],
  ['add', FROM, 1],
  ['if', BYTE, '==', SLASH, '.candidate'],
  ['if', BYTE, '!=', 0, '.findSlash'],
  ...findVariable('.pathName', '.noPath'),
  ['jump', '.candidate'],
  '.noPath',
  ['set', VALUE, '.defaultPath'],
];

/** Tries the command in each directory of the search path, like execvp(3). */
const EXECUTE: readonly Statement[] = [
  '.candidate',
  ['set', TO, 'stack'],
  ['set', TEMP, 'stack'],
  ['add', TEMP, PATH_MAX],
  '.copyDirectory',
  ['loadByte', BYTE, [VALUE, 0]],
  ['add', VALUE, 1],
  ['if', BYTE, '==', 0, '.separator'],
  ['if', BYTE, '==', COLON, '.separator'],
  ...append('.directoryAppended'),
  ['jump', '.copyDirectory'],
  '.separator',
  ['load', FROM, [ARGV, 0]],
  ['if', TO, '==', 'stack', '.copyName'],
  ['set', BYTE, SLASH],
  ...append('.slashAppended'),
  '.copyName',
  ['loadByte', BYTE, [FROM, 0]],
  ['add', FROM, 1],
  ...append('.nameAppended'),
  ['if', BYTE, '!=', 0, '.copyName'],
  ['syscall', 'execve', 'stack', ARGV, ENVIRONMENT],
  ['if', 'result', '==', -ENOENT, '.nextDirectory'],
  ['if', 'result', '==', -ENOTDIR, '.nextDirectory'],
  ['set', EXIT_CODE, 126],
  ['if', 'result', '!=', -ENOEXEC, '.nextDirectory'],
  // A script without `#!`: the shell replaces `--` in the arguments, and the full path replaces the name.
  ['load', BYTE, [ARGV, 0]],
  ['set', TO, ARGV],
  ['subtract', TO, POINTER_BYTES],
  ['set', TEMP, '.shell'],
  ['store', TEMP, [TO, 0]],
  ['set', TEMP, 'stack'],
  ['store', TEMP, [ARGV, 0]],
  ['syscall', 'execve', '.shell', TO, ENVIRONMENT],
  ['store', BYTE, [ARGV, 0]],
  '.nextDirectory',
  ['loadByte', BYTE, [VALUE, -1]],
  ['if', BYTE, '==', COLON, '.candidate'],
];

/** After {@link EXECUTE}, FROM points behind the null byte of the command's name. */
const FAILURES: readonly Statement[] = [
  print('.execText'),
  ['load', TEMP, [ARGV, 0]],
  ['subtract', FROM, TEMP],
  ['subtract', FROM, 1],
  ['syscall', 'write', STDERR, TEMP, FROM],
  ['if', EXIT_CODE, '==', 126, '.denied'],
  print('.missingText'),
  exit(EXIT_CODE),
  '.denied',
  print('.deniedText'),
  exit(EXIT_CODE),
  '.forkFailed',
  print('.forkText'),
  exit(1),
  '.usage',
  print('.usageText'),
  exit(1),
];

const DATA: readonly Statement[] = [
  '.allSignals',
  Buffer.alloc(SIGSET_BYTES, 0xff),
  '.noSignals',
  Buffer.alloc(SIGSET_BYTES),
  ...Object.entries(STRINGS).flatMap(([label, text]) => [label as Label, Buffer.from(`${text}\0`)]),
];

const TARGETS: Readonly<Record<string, Target>> = { amd64: AMD64, arm64: ARM64 };

/** Returns the executable for an OCI architecture, or undefined if there is no encoder for it. */
export function buildInit(architecture: string): Buffer | undefined {
  const target = TARGETS[architecture];
  return (
    target &&
    assemble(
      [...START, ...FORWARD_SIGNALS, ...REAP, ...PREPARE_CHILD, ...EXECUTE, ...FAILURES, ...DATA],
      target,
    )
  );
}
