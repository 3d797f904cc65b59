package org.questdbsf.planted.error;

import org.questdbsf.planted.deliver.UsesChannels;
import org.questdbsf.planted.spark.Sink;

class KnowsHigherPackage {
  UsesChannels higher;
  Sink sink;
}
