/**
 * Settings of a sender. Read in this order: {@link org.questdbsf.config.ConnectKey} (the keys, each
 * an {@link org.questdbsf.config.Option} with its {@link org.questdbsf.config.Use}s) with {@link
 * org.questdbsf.config.ValueType} and {@code Setting} (a parsed value), {@link
 * org.questdbsf.config.ConnectString} (the grammar), {@link org.questdbsf.config.SenderConfig}
 * (checked and typed, by {@code ConfigRules}). A {@link org.questdbsf.config.ConfigPreset} supplies
 * the defaults, and each {@link org.questdbsf.config.Behavior} is a setting without a key. {@link
 * org.questdbsf.config.Policy} says how to handle a refused frame, {@link
 * org.questdbsf.config.SecretRef} is a secret or a reference to one, {@code RotatingSecret} and
 * {@code ConnectFileSecret} (with {@code LatestSecret}) are secrets whose rotation is awaited,
 * {@code ProxyRoute} chooses a forward proxy, and {@link org.questdbsf.config.SafeMaximum} clamps
 * two keys. {@code PythonLiteral} and {@code UnknownColumn} serve the options of both the sink and
 * a replay.
 *
 * <p>May depend on: {@code error}, {@code runtime} (for warnings), the limits of {@code qwp}, and
 * the settings of {@code net} and {@code slot.log}. Must not depend on: anything that acts on
 * settings.
 */
@org.questdbsf.Internal
package org.questdbsf.config;
