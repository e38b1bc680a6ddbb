# Sets up a single XELIS node from the Debian package, and keeps its settings as declared here.
# A second run changes nothing. The daemon and the wallet must already run on the host.
#
#   ansible-playbook --inventory HOST, --extra-vars @pool.yml ansible.yml
#
# pool.yml sets `package`, `pool_address`, `wallet_password` and `owner_password`, and any of the
# variables below. Encrypt it with ansible-vault.
- name: Raftpool
  hosts: all
  become: true
  gather_facts: false
  vars:
    config: /etc/raftpool/raftpool.toml
    secrets: /etc/raftpool/secrets
    network: mainnet
    daemon_url: http://127.0.0.1:8080
    wallet_url: http://127.0.0.1:8081
    wallet_daily_limit_atomic: 50000000000
    site_url: https://pool.example
    pool_name: Example Pool
    settings:
      pplns_fee: 1%
      payout_threshold: 0.5 XEL
    banned_networks: []
    lifted_bans: []
    held_addresses: []
    released_addresses: []
    # Coins that you have sent to the wallet, such as {id: deposit-2027-01, amount: 100 XEL}.
    reserve_deposits: []
  tasks:
    - name: Install the package
      ansible.builtin.apt:
        deb: "{{ package }}"

    - name: Store the passwords
      ansible.builtin.copy:
        dest: "{{ secrets }}/{{ item.key }}"
        content: "{{ item.value }}\n"
        mode: "0600"
      loop: "{{ {'wallet-password': wallet_password, 'owner-password': owner_password} | dict2items }}"
      no_log: true

    - name: Read the configuration, which is a template at first
      ansible.builtin.slurp:
        src: "{{ config }}"
      register: installed

    - name: Create the configuration
      ansible.builtin.command:
        cmd: >-
          raftpool config init single --network {{ network }} --pool-address {{ pool_address }}
          --daemon {{ daemon_url }} --wallet {{ wallet_url }} --output {{ config }}
      when: pool_address not in (installed.content | b64decode)

    - name: Create the accounts key
      ansible.builtin.command: raftpool account create-key {{ secrets }}/accounts.key --json
      register: result
      changed_when: &changed (result.stdout | from_json).changed | default(false)

    - name: Enable accounts and the admin panel
      ansible.builtin.blockinfile:
        path: "{{ config }}"
        block: |
          [accounts]
          key_file = "{{ secrets }}/accounts.key"
          url = "{{ site_url }}"

          [panel]
          listen = "127.0.0.1:8002"

    - name: Limit what the wallet signs in a day
      ansible.builtin.lineinfile:
        path: "{{ config }}"
        regexp: ^daily_limit_atomic =
        insertafter: ^\[wallet\]
        line: daily_limit_atomic = {{ wallet_daily_limit_atomic }}

    - name: Check the files, and compare them with the running node
      ansible.builtin.command: raftpool config check --json
      register: check
      changed_when: false

    - name: Restart the node if its files have changed
      ansible.builtin.systemd:
        name: raftpool
        state: restarted
      when: (check.stdout | from_json).is_restart_pending is true

    - name: Start the node, also after a reboot
      ansible.builtin.systemd:
        name: raftpool
        state: started
        enabled: true

    - name: Wait until miners can mine
      ansible.builtin.command: raftpool status --json
      register: result
      until: result.rc in [0, 1]
      retries: 60
      delay: 2
      changed_when: false
      failed_when: result.rc not in [0, 1]

    - name: Create the owner's account
      ansible.builtin.command: >-
        raftpool account create admin --role owner --password-file {{ secrets }}/owner-password
        --reason Ansible --json
      register: result
      changed_when: *changed

    - name: Apply the settings
      ansible.builtin.command:
        argv: [raftpool, pool, set, "{{ item.key }}", "{{ item.value }}", --yes, --reason, Ansible, --json]
      loop: "{{ settings | dict2items }}"
      register: result
      changed_when: *changed

    - name: Name the pool
      ansible.builtin.command:
        argv: [raftpool, branding, set, "--name={{ pool_name }}", --json]
      register: result
      changed_when: *changed

    - name: Ban networks
      ansible.builtin.command: raftpool ban add {{ item }} --for 365d --reason Ansible --json
      loop: "{{ banned_networks }}"
      register: result
      changed_when: *changed

    - name: Lift bans
      ansible.builtin.command: raftpool ban lift {{ item }} --json
      loop: "{{ lifted_bans }}"
      register: result
      changed_when: *changed

    - name: Hold payouts
      ansible.builtin.command: raftpool payout hold {{ item }} --reason Ansible --json
      loop: "{{ held_addresses }}"
      register: result
      changed_when: *changed

    - name: Remove holds
      ansible.builtin.command: raftpool payout unhold {{ item }} --json
      loop: "{{ released_addresses }}"
      register: result
      changed_when: *changed

    # The ID makes each deposit count once, also when a response is lost (exit code 4).
    - name: Fund the reserve
      ansible.builtin.command:
        argv: [raftpool, pool, move, --from=deposits, --to=reserve, "--amount={{ item.amount }}",
               "--id={{ item.id }}", --reason=Ansible, --json]
      loop: "{{ reserve_deposits }}"
      register: result
      until: result.rc not in [3, 4]
      changed_when: *changed

    - name: Verify the ledger
      ansible.builtin.command: raftpool ledger verify --json
      changed_when: false

    - name: Check the host and the node
      ansible.builtin.command: raftpool doctor --json
      register: result
      changed_when: false
      failed_when: result.rc not in [0, 1]
