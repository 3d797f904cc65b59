package org.questdbsf.error;

import java.io.File;

/** Quotes the arguments of the commands that messages advise, so that a user can paste them. */
public final class ShellWord {
  private ShellWord() {}

  /** Returns the text as one word, which the shell of this host passes on unchanged. */
  public static String of(String text) {
    if (text.matches("[\\w./:@+-]+")) {
      return text;
    }
    boolean onWindows = File.separatorChar == '\\';
    return onWindows ? '"' + text + '"' : "'" + text.replace("'", "'\\''") + "'";
  }
}
