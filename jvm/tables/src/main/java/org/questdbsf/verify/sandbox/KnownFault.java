package org.questdbsf.verify.sandbox;

/** A fault of the server that a trial has met, and how the connector guards against it. */
public record KnownFault(String fault, String guard) {}
