package org.questdbsf.staged.request;

/** What a write does if another writer creates its table first. */
public enum IfNameTaken {
  FAIL,
  /** The write adds nothing, as IF NOT EXISTS asks. */
  SKIP,
  APPEND,
  OVERWRITE
}
