/** This machine lacks a tool that a check needs. The message says in one line what to install. */
export class Unavailable extends Error {}

/** The kernel lacks something that no script can install, so even CI skips the check. */
export class Unsupported extends Unavailable {}
