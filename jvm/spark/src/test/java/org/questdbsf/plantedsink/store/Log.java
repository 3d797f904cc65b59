package org.questdbsf.plantedsink.store;

public class Log {}
