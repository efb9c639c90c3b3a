// A packet parser that reads past the end of a packet.
using System;

namespace Cluster {
    class Bus {
        static int ReadLength(byte[] packet) { return BitConverter.ToInt32(packet, 4); }
        static void ProcessPacket() { Console.WriteLine(ReadLength(new byte[5])); }
        static void Main() { Console.WriteLine("listening"); ProcessPacket(); }
    }
}
