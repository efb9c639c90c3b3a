// A packet parser with one bug for each argument.
fn read_count(packet: &[u8]) -> u8 { packet[14] }
fn read_name(packet: &[u8]) -> &str { std::str::from_utf8(packet).unwrap() }
#[allow(unconditional_recursion)]
fn descend(depth: u64) -> u64 { descend(depth + 1) + 1 }
extern "C" fn callback() { read_count(b"RCmb"); }

fn process_packet(bug: &str) {
    match bug {
        "index" => { read_count(b"RCmb"); }
        "unwrap" => { read_name(b"a\xff"); }
        "recursion" => { descend(0); }
        "allocation" => { std::hint::black_box(vec![1u8; 1 << 60]); }
        "nounwind" => callback(),
        _ => {}
    }
}

fn main() {
    println!("listening");
    let args: Vec<String> = std::env::args().collect();
    let bug = args[1].clone();
    if args.len() > 2 {
        let _ = std::thread::spawn(move || process_packet(&bug)).join();
    } else {
        process_packet(&bug);
    }
    println!("still serving");
}
