/**
 * The files of a slot directory and their layouts (docs/internals/slot-format.md): segments ({@code
 * DiskStorage}), the ring's progress ({@code SlotFormat}, which writes {@code AckWatermark}, {@code
 * SlotWitness} and, in format 2, {@code SlotManifest}), the symbols ({@code SymbolFile}), and the
 * notes for operators and adopters ({@code MetadataFile}).
 *
 * <p>May depend on: {@code slot.log}, {@code slot.io}, the clock of {@code runtime}.
 */
@org.questdbsf.Internal
package org.questdbsf.slot.files;
