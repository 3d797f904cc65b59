import java.io.FileOutputStream;
import java.io.IOException;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.apache.xbean.asm9.ClassReader;
import org.apache.xbean.asm9.ClassVisitor;
import org.apache.xbean.asm9.ClassWriter;
import org.apache.xbean.asm9.Handle;
import org.apache.xbean.asm9.MethodVisitor;
import org.apache.xbean.asm9.Opcodes;

/**
 * Copies a jar with a {@link Switch} before each private use of Spark, and prints those that are
 * linked. A use is private unless it is listed here, and so is each use by reflection.
 */
public final class AddSwitches extends MethodVisitor {
  private static final String SPARK = "org/apache/spark/";

  /** Members of Spark's documented API. Classes with many private members are listed by member. */
  private static final Pattern PUBLIC = Pattern.compile(String.join("|",
      "(api/java|sql/(catalog|connector|streaming|types|util|vectorized))/.*",
      "sql/(Column|DataFrame(Reader|Writer)|Encoders|RelationalGroupedDataset|Row)\\..*",
      "sql/(RuntimeConfig|functions)\\..*",
      "sql/Dataset\\.(?!queryExecution|logicalPlan).*",
      "sql/SparkSession\\.(active|builder|catalog|conf|(create|empty)DataFrame|range|stop)",
      "sql/SparkSession\\.(read(Stream)?|[gs]et(Active|Default)Session|sparkContext)",
      "sql/SparkSession(\\.streams|\\.version|\\$Builder\\..*)",
      "(SparkConf|SparkStatusTracker|SparkThrowable|scheduler/SparkListener\\w*)\\..*",
      "SparkContext\\.((add|remove)SparkListener|(collection|long)Accumulator|cancelJob)",
      "SparkContext\\.(defaultParallelism|getConf|getOrCreate|hadoopConfiguration|range)",
      "SparkContext\\.([gs]etLocalProperty|is(Local|Stopped)|setJobDescription|statusTracker)",
      "TaskContext\\.(get|getLocalProperty|addTask\\w+Listener|(stageA|a)ttemptNumber)",
      "util/(Collection|Long)Accumulator\\.(add|isZero|sum|value)",
      // The public DataWriter gets these types, so a sink has no other way to a row's values.
      "sql/catalyst/(InternalRow|\\w+/(SpecializedGetters|ArrayData))\\.(get|isNull|num).*"));

  private static final Pattern REFLECTION = Pattern.compile("java/lang/reflect/(Method.invoke|Constructor.newInstance|Field.get)");

  private static final Set<String> FOUND = new TreeSet<>();

  private AddSwitches(MethodVisitor next) {
    super(Opcodes.ASM9, next);
  }

  /** Takes the jar and its copy. The copy lacks the file by which Spark 4 finds the extension. */
  public static void main(String[] jars) throws IOException {
    try (var in = new ZipFile(jars[0]); var out = new ZipOutputStream(new FileOutputStream(jars[1]))) {
      for (ZipEntry entry : Collections.list(in.entries())) {
        String name = entry.getName();
        if (!name.endsWith(".SparkSessionExtensionsProvider")) {
          byte[] bytes = in.getInputStream(entry).readAllBytes();
          out.putNextEntry(new ZipEntry(name));
          out.write(name.matches("org/questdbsf/spark/.*\\.class") ? rewritten(bytes) : bytes);
        }
      }
    }
    FOUND.forEach(System.out::println);
  }

  private static byte[] rewritten(byte[] type) {
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    ClassVisitor methods = new ClassVisitor(Opcodes.ASM9, writer) {
      @Override
      public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] exceptions) {
        return new AddSwitches(super.visitMethod(access, name, descriptor, signature, exceptions));
      }
    };
    new ClassReader(type).accept(methods, 0);
    return writer.toByteArray();
  }

  @Override
  public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
    if (REFLECTION.matcher(owner + "." + name).matches()) {
      callSwitch(name, "(L" + owner + ";" + descriptor.substring(1));
    } else {
      addSwitch(owner, name);
      super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
    }
  }

  @Override
  public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
    addSwitch(owner, name);
    super.visitFieldInsn(opcode, owner, name, descriptor);
  }

  @Override
  public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
    for (Object argument : arguments) {
      if (argument instanceof Handle reference) {
        addSwitch(reference.getOwner(), reference.getName());
      }
    }
    super.visitInvokeDynamicInsn(name, descriptor, bootstrap, arguments);
  }

  private void addSwitch(String owner, String name) {
    if (owner.startsWith(SPARK) && !PUBLIC.matcher(owner.substring(SPARK.length()) + "." + name).matches()) {
      String call = Switch.nameOf(owner, name);
      FOUND.add(call);
      super.visitLdcInsn(call);
      callSwitch("before", "(Ljava/lang/String;)V");
    }
  }

  private void callSwitch(String method, String descriptor) {
    super.visitMethodInsn(Opcodes.INVOKESTATIC, "Switch", method, descriptor, false);
  }
}
