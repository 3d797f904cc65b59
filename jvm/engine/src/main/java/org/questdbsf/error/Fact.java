package org.questdbsf.error;

import java.io.Serializable;

/**
 * What other code needs to know about an {@link SfException} beyond its code, so that it does not
 * depend on the message. Facts are internal, and users never see them.
 */
public interface Fact extends Serializable {}
