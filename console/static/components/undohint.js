// Where the caller can undo a change.

import { may } from "../api.js";
import { mayRead } from "./changelog.js";

/**
 * The page Changes is not open to every user, and its session cannot undo a change that needs an access key.
 * @param {object} [by] the access key that signs the change, if the session does not
 */
export const undoHint = (by) => (!by && mayRead.some(may)
  ? "You can undo this under Logs, Changes."
  : "You can undo this on the command line, with doorward history and doorward undo.");
