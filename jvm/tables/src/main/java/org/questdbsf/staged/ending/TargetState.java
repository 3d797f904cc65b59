package org.questdbsf.staged.ending;

/** What a staged write knows of the rows of its table, the target. */
public enum TargetState {
  /** The write has neither removed nor added a row. */
  UNCHANGED,
  /** The whole change is made, and confirmed. */
  REPLACED,
  /** Only a part of the change may be made, so the table may lack rows. */
  INCOMPLETE,
  /** The table has either its old rows or the new ones. */
  UNKNOWN
}
