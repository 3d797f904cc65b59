package org.questdbsf.spark.internals;

import java.io.Serializable;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.function.ToLongFunction;
import org.apache.spark.SparkEnv;
import org.apache.spark.rpc.RpcCallContext;
import org.apache.spark.rpc.RpcEndpointRef;
import org.apache.spark.rpc.RpcEnv;
import org.apache.spark.rpc.ThreadSafeRpcEndpoint;
import org.apache.spark.util.RpcUtils;
import scala.PartialFunction;
import scala.reflect.ClassTag$;
import scala.runtime.AbstractPartialFunction;
import scala.runtime.BoxedUnit;

/**
 * Lets running tasks hand bytes to the driver, through Spark's own authenticated RPC. Unlike a
 * task's result, they count against no limit, and need not fit the driver's heap together.
 */
public final class DriverInbox implements AutoCloseable {
  private final RpcEnv rpc = SparkEnv.get().rpcEnv();
  private final String name = "questdb-sf-" + UUID.randomUUID();
  private final RpcEndpointRef endpoint;

  private DriverInbox(ToLongFunction<byte[]> receiver) {
    endpoint = rpc.setupEndpoint(name, new Endpoint(rpc, receiver));
  }

  /** On the driver. The receiver gets one message at a time, and returns the reply. */
  public static Optional<DriverInbox> open(ToLongFunction<byte[]> receiver) {
    return Hook.GROUPS.attempt(() -> new DriverInbox(receiver));
  }

  /** Spark's folder for this process's temporary files; empty if those must be encrypted. */
  public static Optional<Path> folder() {
    return Hook.GROUPS.attempt(() -> {
      SparkEnv env = SparkEnv.get();
      return env.serializerManager().encryptionEnabled()
          ? null
          : env.blockManager().diskBlockManager().localDirs()[0].toPath();
    });
  }

  public Address address() {
    return new Address(name);
  }

  @Override
  public void close() {
    rpc.stop(endpoint);
  }

  /** Goes to the tasks, each of which gets its own copy. */
  public static final class Address implements Serializable {
    private static final long serialVersionUID = 1L;

    private final String name;
    private transient RpcEndpointRef driver; // null before the first message

    private Address(String name) {
      this.name = name;
    }

    /** Returns the driver's reply. Spark's errors pass undeclared, and fail the task. */
    public long ask(byte[] message) throws InterruptedException {
      if (driver == null) {
        SparkEnv env = SparkEnv.get();
        driver = RpcUtils.makeDriverRef(name, env.conf(), env.rpcEnv());
      }
      return driver.<Long>askSync(message, ClassTag$.MODULE$.apply(Long.class));
    }
  }

  /** Not a record, because Spark keeps endpoints in a map. */
  private static final class Endpoint implements ThreadSafeRpcEndpoint {
    private final RpcEnv rpc;
    private final ToLongFunction<byte[]> receiver;

    Endpoint(RpcEnv rpc, ToLongFunction<byte[]> receiver) {
      this.rpc = rpc;
      this.receiver = receiver;
    }

    @Override
    public RpcEnv rpcEnv() {
      return rpc;
    }

    @Override
    public PartialFunction<Object, BoxedUnit> receiveAndReply(RpcCallContext caller) {
      return new AbstractPartialFunction<>() {
        @Override
        public boolean isDefinedAt(Object message) {
          return message instanceof byte[];
        }

        @Override
        public BoxedUnit apply(Object message) {
          caller.reply(receiver.applyAsLong((byte[]) message));
          return BoxedUnit.UNIT;
        }
      };
    }
  }
}
