import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Records the private calls of a jar that {@link AddSwitches} has rewritten, and fails one. */
public final class Switch {
  private static final Set<String> REACHED = ConcurrentHashMap.newKeySet();
  private static volatile String failing = "";
  private static volatile boolean missing;

  private Switch() {}

  /** Makes a call fail, as if its method were missing or else refused to work. */
  public static void fail(String call, boolean asMissing) {
    missing = asMissing;
    failing = call;
    REACHED.clear();
  }

  /** The calls since {@link #fail}, separated by spaces. */
  public static String reached() {
    return String.join(" ", REACHED);
  }

  public static void before(String call) {
    REACHED.add(call);
    if (call.equals(failing)) {
      if (missing) {
        throw new NoSuchMethodError(call);
      }
      throw new UnsupportedOperationException(call);
    }
  }

  private static void before(Member member, String name) {
    if (member.getDeclaringClass().getName().startsWith("org.apache.spark.")) {
      before(nameOf(member.getDeclaringClass().getName(), name));
    }
  }

  static String nameOf(String type, String member) {
    return type.replaceAll(".*[./]", "") + "." + member;
  }

  public static Object invoke(Method method, Object target, Object[] arguments) throws ReflectiveOperationException {
    before(method, method.getName());
    return method.invoke(target, arguments);
  }

  public static Object newInstance(Constructor<?> constructor, Object[] arguments) throws ReflectiveOperationException {
    before(constructor, "<init>");
    return constructor.newInstance(arguments);
  }

  public static Object get(Field field, Object target) throws ReflectiveOperationException {
    before(field, field.getName());
    return field.get(target);
  }
}
