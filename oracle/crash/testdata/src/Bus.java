// A packet parser with one bug for each argument.
import java.nio.ByteBuffer;

public class Bus {
    static int readLength(byte[] packet) { return ByteBuffer.wrap(packet).getInt(4); }

    static void processPacket() {
        try {
            readLength(new byte[5]);
        } catch (RuntimeException e) {
            throw new IllegalStateException("bad packet", e);
        }
    }

    static void readUnsafe() throws Exception {
        var field = sun.misc.Unsafe.class.getDeclaredField("theUnsafe");
        field.setAccessible(true);
        ((sun.misc.Unsafe) field.get(null)).putInt(0, 0);
    }

    public static void main(String[] args) throws Exception {
        System.out.println("listening");
        switch (args[0]) {
            case "main" -> processPacket();
            case "thread" -> { var t = new Thread(() -> readLength(new byte[5]), "bus-1"); t.start(); t.join(); }
            case "handled" -> { try { processPacket(); } catch (RuntimeException e) { e.printStackTrace(); } }
            case "native" -> readUnsafe();
        }
        System.out.println("still serving");
    }
}
