/**
 * The two annotations that say what programs may rely on: {@link org.questdbsf.Stable} and {@link
 * org.questdbsf.Internal}.
 */
package org.questdbsf;
